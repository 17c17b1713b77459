using System.Globalization;
using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <content>The member's identity and the addresses of its peers, which outlast the corruption of any one
/// file.</content>
public sealed partial class DataDirectory
{
    readonly Lock peersGate = new();

    /// <summary>Null when the file is missing or corrupt.</summary>
    public PeersFile? Peers { get; private set; }

    /// <summary>Records the identity of a new member, from which point its log counts. Called once, when the initial
    /// configuration is in the log.</summary>
    public void Begin(DataOwner identity)
    {
        Invariant.Require(Identity is null);
        ChecksummedText.Write(IdentityFile, IdentityLines(identity));
        Identity = identity;
    }

    /// <summary>Saves the members unless the saved ones are the same or newer.</summary>
    /// <param name="applied">The index of the state that lists them; zero if they come from flags.</param>
    public void SavePeers(LogIndex applied, IEnumerable<ClusterMember> members)
    {
        using var saving = peersGate.EnterScope();
        var owner = Identity!.Value;
        var next = new PeersFile(
            owner,
            applied,
            WalFolder == DefaultWalFolder ? null : WalFolder,
            [.. members.Where(member => member.Id != owner.Member).OrderBy(member => member.Id)]
        );
        if (Peers is { } saved && (applied < saved.Applied || next.HasSamePeers(saved)))
        {
            if (next.WalDirectory == saved.WalDirectory)
                return;
            next = saved with { WalDirectory = next.WalDirectory };
        }
        ChecksummedText.Write(PeersFile.PathIn(Member), next.Lines());
        Peers = next;
    }

    /// <summary>Null when no member has been initialized in the directory. Falls back to the copies of the
    /// identity.</summary>
    internal static DataOwner? ReadIdentity(string path, string? walFolder = null)
    {
        var member = MemberOf(path);
        try
        {
            return ReadIdentityFile(member) ?? PeersFile.TryRead(member)?.Owner;
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            var copy = PeersFile.TryRead(member)?.Owner
                ?? OwnerOfLog(walFolder ?? System.IO.Path.Combine(member, "wal"));
            if (copy is null)
                throw;
            return copy;
        }
    }

    internal static DataOwner? ReadIdentityFile(string member)
    {
        if (ChecksummedText.Read(System.IO.Path.Combine(member, "identity")) is not { } lines)
            return null;
        lines.RequireFormat(Format);
        return new(lines.Number("cluster", hexadecimal: true), new(lines.Number("member", hexadecimal: true)));
    }

    static DataOwner? OwnerOfLog(string folder) =>
        HoldsLog(folder)
        && Disk.UnlessCorrupt<SegmentHeader?>(() => SegmentImage.ReadHeader(Segment.List(folder)[^1].Path))
            is { Identity: var owner }
            ? new(owner.ClusterId, new(owner.MemberId))
            : null;

    void RepairIdentity()
    {
        if (Identity is not { } identity || Disk.UnlessCorrupt(() => ReadIdentityFile(Member)) is not null)
            return;
        ChecksummedText.Write(IdentityFile, IdentityLines(identity));
        notices.Add($"{IdentityFile}: the file was missing or corrupt, and has been restored from its copy");
    }

    string? RepairPeers(ScrubReader reader)
    {
        lock (peersGate)
            return Peers is null ? null : ChecksummedText.Repair(PeersFile.PathIn(Member), Peers.Lines(), reader);
    }

    static (string, string)[] IdentityLines(DataOwner identity) =>
        [
            ("format", $"{Format}"),
            ("cluster", identity.ClusterId.ToString("x", CultureInfo.InvariantCulture)),
            ("member", $"{identity.Member}"),
        ];
}
