using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>The locations of a member's files. See <see cref="DataDirectory"/> for the layout.</summary>
/// <param name="member">The member directory inside the data directory.</param>
/// <param name="walDirectory">A separate WAL directory, or <c>null</c> to use member/wal.</param>
sealed class MemberPaths(string member, string? walDirectory)
{
    public string Member => member;

    public string State => Path.Combine(member, "state");

    public string RestoreMarker => Path.Combine(member, "restoring");

    public string Wal => walDirectory ?? DefaultWal;

    public string DefaultWal => Path.Combine(member, "wal");

    public static bool ContainsLog(string directory) => Disk.Exists(directory) && Segment.List(directory).Count > 0;
}
