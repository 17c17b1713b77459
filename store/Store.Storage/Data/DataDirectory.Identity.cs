using System.Globalization;
using Store.Protocol;
using Store.Raft;
using Store.State.Membership;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <content>
/// Stores the member's identity and peer addresses redundantly, so that they survive the corruption of any single file.
/// </content>
public sealed partial class DataDirectory
{
    readonly Lock peersGate = new();

    /// <summary>The saved peers, or <c>null</c> if the file is missing or corrupt.</summary>
    public PeersFile? Peers { get; private set; }

    /// <summary>
    /// Records the identity of a new member, which also marks the member's WAL as valid. Called once, after the initial
    /// configuration has been written to the WAL.
    /// </summary>
    public void Initialize(DataOwner identity)
    {
        Invariant.Require(Identity is null);
        ChecksummedText.Write(IdentityFile, IdentityLines(identity));
        Identity = identity;
    }

    /// <summary>Saves the member list unless the saved list is the same or newer.</summary>
    /// <param name="applied">
    /// The applied index of the state from which the members were read, or zero if they come from flags.
    /// </param>
    public void SavePeers(LogIndex applied, IEnumerable<ClusterMember> members)
    {
        using var saving = peersGate.EnterScope();
        var owner = Identity!.Value;
        var next = new PeersFile(
            owner,
            applied,
            WalDirectory == DefaultWalDirectory ? null : WalDirectory,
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

    /// <summary>
    /// Reads the member's identity, falling back to its redundant copies. Returns <c>null</c> if no member has been
    /// initialized in the directory.
    /// </summary>
    internal static DataOwner? ReadIdentity(string path, string? walDirectory = null)
    {
        var member = MemberDirectoryOf(path);
        try
        {
            return ReadIdentityFile(member) ?? PeersFile.TryRead(member)?.Owner;
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            var copy = PeersFile.TryRead(member)?.Owner
                ?? OwnerOfLog(walDirectory ?? System.IO.Path.Combine(member, "wal"));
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

    static DataOwner? OwnerOfLog(string directory) =>
        ContainsLog(directory)
        && Disk.ReadOrDefaultIfCorrupt<SegmentHeader?>(() => SegmentImage.ReadHeader(Segment.List(directory)[^1].Path))
            is { Identity: var owner }
            ? new(owner.ClusterId, new(owner.MemberId))
            : null;

    void RepairIdentity()
    {
        if (Identity is not { } identity || Disk.ReadOrDefaultIfCorrupt(() => ReadIdentityFile(Member)) is not null)
            return;
        ChecksummedText.Write(IdentityFile, IdentityLines(identity));
        notices.Add($"{IdentityFile}: the file was missing or corrupt and has been restored from a redundant copy");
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
