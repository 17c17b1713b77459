using System.Globalization;
using Store.Protocol;
using Store.Raft;
using Store.State.Membership;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>
/// Stores the member's identity and peer addresses redundantly, so that they survive the corruption of any single file.
/// </summary>
sealed class IdentityFiles(MemberPaths paths)
{
    const ulong Format = 1;

    readonly Lock peersGate = new();

    /// <inheritdoc cref="DataDirectory.Identity"/>
    public DataOwner? Owner { get; private set; }

    /// <inheritdoc cref="DataDirectory.Peers"/>
    public PeersFile? Peers { get; private set; }

    public string IdentityPath => IdentityPathIn(paths.Member);

    /// <summary>
    /// Reads the member's identity, falling back to its redundant copies. Returns <c>null</c> if no member has been
    /// initialized in the directory.
    /// </summary>
    public static DataOwner? ReadOwner(MemberPaths paths)
    {
        try
        {
            return ReadIdentityFile(paths.Member) ?? PeersFile.TryRead(paths.Member)?.Owner;
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            var copy = PeersFile.TryRead(paths.Member)?.Owner ?? OwnerOfLog(paths.Wal);
            if (copy is null)
                throw;
            return copy;
        }
    }

    public static DataOwner? ReadIdentityFile(string memberDirectory)
    {
        if (ChecksummedText.Read(IdentityPathIn(memberDirectory)) is not { } lines)
            return null;
        lines.RequireFormat(Format);
        var clusterId = lines.Number("cluster", hexadecimal: true);
        return new DataOwner(clusterId, new NodeId(lines.Number("member", hexadecimal: true)));
    }

    public void Load()
    {
        Owner = ReadOwner(paths);
        Peers = PeersFile.TryRead(paths.Member);
    }

    /// <inheritdoc cref="DataDirectory.Initialize"/>
    public void Initialize(DataOwner owner)
    {
        Invariant.Require(Owner is null);
        ChecksummedText.Write(IdentityPath, IdentityLines(owner));
        Owner = owner;
    }

    /// <inheritdoc cref="DataDirectory.SavePeers"/>
    public void SavePeers(LogIndex applied, IEnumerable<ClusterMember> members)
    {
        using var saving = peersGate.EnterScope();
        var owner = Owner!.Value;
        var next = new PeersFile(
            owner,
            applied,
            paths.Wal == paths.DefaultWal ? null : paths.Wal,
            [.. members.Where(member => member.Id != owner.Member).OrderBy(member => member.Id)]
        );
        if (Peers is { } saved && (applied < saved.Applied || next.HasSamePeers(saved)))
        {
            if (next.WalDirectory == saved.WalDirectory)
                return;
            next = saved with { WalDirectory = next.WalDirectory };
        }
        ChecksummedText.Write(PeersFile.PathIn(paths.Member), next.Lines());
        Peers = next;
    }

    /// <summary>Rewrites the identity file if it is missing or corrupt, and returns whether it did.</summary>
    public bool RestoreIdentityFile()
    {
        if (Owner is not { } owner || Disk.ReadOrDefaultIfCorrupt(() => ReadIdentityFile(paths.Member)) is not null)
            return false;
        ChecksummedText.Write(IdentityPath, IdentityLines(owner));
        return true;
    }

    /// <summary>Rewrites the identity file if it differs from memory, and returns the problem, if any.</summary>
    public string? RepairIdentity(ScrubReader reader) =>
        ChecksummedText.Repair(IdentityPath, IdentityLines(Owner!.Value), reader);

    /// <summary>Rewrites the peers file if it differs from memory, and returns the problem, if any.</summary>
    public string? RepairPeers(ScrubReader reader)
    {
        lock (peersGate)
            return Peers is null ? null : ChecksummedText.Repair(PeersFile.PathIn(paths.Member), Peers.Lines(), reader);
    }

    static string IdentityPathIn(string memberDirectory) => Path.Combine(memberDirectory, "identity");

    static DataOwner? OwnerOfLog(string directory)
    {
        if (!MemberPaths.ContainsLog(directory))
            return null;
        var header = Disk.ReadOrDefaultIfCorrupt<SegmentHeader?>(() =>
            SegmentImage.ReadHeader(Segment.List(directory)[^1].Path)
        );
        return header is { Identity: var owner } ? new DataOwner(owner.ClusterId, new NodeId(owner.MemberId)) : null;
    }

    static (string, string)[] IdentityLines(DataOwner owner) =>
        [
            ("format", $"{Format}"),
            ("cluster", owner.ClusterId.ToString("x", CultureInfo.InvariantCulture)),
            ("member", $"{owner.Member}"),
        ];
}
