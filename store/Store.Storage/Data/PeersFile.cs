using System.Collections.Immutable;
using System.Globalization;
using Store.Raft;
using Store.State.Membership;
using Store.Storage.Files;

namespace Store.Storage.Data;

/// <summary>
/// Stores a second copy of the member's identity and the addresses of its peers, so that the member can be rebuilt if
/// its other files are corrupt.
/// <code>
///   format 1
///   cluster cdf818194e3a8c32
///   member 8e9e05c52164694d
///   applied 1200
///   wal /mnt/wal
///   peer 91bc3c398fb3c146 voter http://10.0.0.2:2380
///   crc32c 1f2e3d4c
/// </code>
/// </summary>
/// <param name="Applied">
/// The applied index of the state that the peers were read from, or zero if they come from flags.
/// </param>
/// <param name="WalDirectory">The value of --wal-dir, or <c>null</c> for the default.</param>
/// <param name="Peers">All other members.</param>
public sealed record PeersFile(
    DataOwner Owner,
    LogIndex Applied,
    string? WalDirectory,
    IReadOnlyList<ClusterMember> Peers
)
{
    const ulong Format = 1;

    internal static string PathIn(string memberDirectory) => Path.Combine(memberDirectory, "peers");

    /// <summary>
    /// Reads the file, or returns <c>null</c> if it is missing or corrupt. Neither case is an error, because the file
    /// contains only redundant data and the member rewrites it.
    /// </summary>
    internal static PeersFile? TryRead(string memberDirectory)
    {
        if (Disk.ReadOrDefaultIfCorrupt(() => ChecksummedText.Read(PathIn(memberDirectory))) is not { } lines)
            return null;
        lines.RequireFormat(Format);
        return new(
            new(lines.Number("cluster", hexadecimal: true), new(lines.Number("member", hexadecimal: true))),
            new(lines.Number("applied")),
            lines.TextOrNull("wal"),
            [.. lines.All("peer").Select(line => ReadPeer(lines, line.Split(' ')))]
        );
    }

    internal List<(string, string)> Lines()
    {
        List<(string, string)> lines =
        [
            ("format", $"{Format}"),
            ("cluster", Owner.ClusterId.ToString("x", CultureInfo.InvariantCulture)),
            ("member", $"{Owner.Member}"),
            ("applied", $"{Applied}"),
        ];
        if (WalDirectory is not null)
            lines.Add(("wal", WalDirectory));
        lines.AddRange(Peers.Select(peer => ("peer", LineOf(peer))));
        return lines;
    }

    internal bool HasSamePeers(PeersFile other) =>
        Peers.Select(LineOf).SequenceEqual(other.Peers.Select(LineOf), StringComparer.Ordinal);

    static string LineOf(ClusterMember peer) =>
        $"{peer.Id} {(peer.IsLearner ? "learner" : "voter")} {string.Join(' ', peer.PeerUrls)}";

    static ClusterMember ReadPeer(ChecksummedLines lines, string[] words) =>
        new(
            new(lines.Parse(words[0], hexadecimal: true)),
            "",
            words.Skip(2).ToImmutableArray(),
            [],
            words is [_, "learner", ..],
            ""
        );
}
