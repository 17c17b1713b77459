using Store.State.EtcdFormat;
using Store.Storage.Engine;
using Store.Storage.Snapshots;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>
/// What a member loads into memory at startup. Measuring it needs little memory, and changes no file.
/// </summary>
/// <param name="State">The size of the state.</param>
/// <param name="LogBytes">The size of the WAL's segments.</param>
readonly record struct StoredSize(StateSize State, long LogBytes)
{
    public static StoredSize Of(string dataDirectory, string? walDirectory)
    {
        var paths = new MemberPaths(DataDirectory.MemberDirectoryOf(dataDirectory), walDirectory);
        var logBytes = Segment.List(paths.Wal).Sum(segment => new FileInfo(segment.Path).Length);
        if (StateDirectories.Read(paths.State) is not { } state)
            return new StoredSize(new StateSize(MemoryBytes: 0, DataBytes: 0), logBytes);
        using var engine = RocksEngine.OpenReadOnly(state.Current, SnapshotStore.InspectionOptions);
        return new StoredSize(StateSize.Of(engine), logBytes);
    }
}
