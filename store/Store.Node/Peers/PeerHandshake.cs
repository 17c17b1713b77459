using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Store.Node.Memory;
using Store.Protocol;
using Store.Raft;
using Store.State.Membership;

namespace Store.Node.Peers;

/// <summary>
/// The kind of traffic that a peer connection carries. Bulk data uses separate connections so that it never delays
/// heartbeats.
/// </summary>
public enum PeerChannel : byte
{
    Messages = 1,
    Requests = 2,
    Snapshot = 3,
}

/// <summary>
/// The reason why a member rejected a connection, or <see cref="Accepted"/>. The names of the enum values are part of
/// the wire format.
/// </summary>
enum HandshakeResult : byte
{
    Accepted = 0,
    ClusterIdMismatch = 1,

    /// <summary>The responding member is not the member that the caller intended to reach.</summary>
    UnknownMember = 2,

    /// <summary>The caller was permanently removed from the cluster.</summary>
    RemovedMember = 3,

    /// <summary>One member knows of a feature level that the other does not support.</summary>
    UnsupportedVersion = 4,

    /// <summary>
    /// One of the two members was restored from a snapshot. The other member still has the cluster's data from before
    /// the restore.
    /// </summary>
    FormerCluster = 5,
}

/// <summary>
/// Represents the HTTP/1.1 Upgrade request that opens every peer connection. After the 101 response, the connection
/// carries frames (<see cref="FrameBuffer"/>) in both directions.
/// </summary>
/// <remarks>
/// The request is a WebSocket opening handshake (RFC 6455 §4), because many proxies and load balancers allow no other
/// upgrade. The subsequent frames are not WebSocket frames, because WebSocket masking would require an extra pass over
/// every byte. This works because proxies tunnel an upgraded connection without parsing it.
/// </remarks>
/// <param name="PeerUrls">
/// The caller's peer URLs. A lagging member dials these URLs if its log does not list the caller yet.
/// </param>
/// <param name="Incarnation">The caller's <see cref="ClusterView.Incarnation"/>, or 0.</param>
/// <param name="DialBackNonce">
/// The nonce of the dial-back request that the caller is responding to (see <see cref="DialBackCoordinator"/>), or 0.
/// </param>
public sealed record PeerHandshake(
    PeerChannel Channel,
    ulong ClusterId,
    NodeId From,
    NodeId To,
    IReadOnlyList<string> PeerUrls,
    ulong Incarnation = 0,
    ulong DialBackNonce = 0
)
{
    /// <summary>
    /// The request path. It uses etcd's prefix for peer traffic, because proxies may route by that prefix.
    /// </summary>
    public const string Path = "/raft/connect";

    /// <summary>The WebSocket subprotocol. It never changes: the feature level selects the frames.</summary>
    public const string Protocol = "storecluster-peer";

    /// <summary>The cluster's feature level, as far as the caller has applied the log.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Oldest;

    /// <summary>The sender's limits, or <c>null</c> if its version announces none.</summary>
    public MemberLimits? Limits { get; init; }

    const string ChannelHeader = "X-Peer-Channel",
        ToHeader = "X-Raft-To",
        UrlsHeader = "X-PeerURLs",
        NonceHeader = "X-Peer-Dial-Back";

    /// <summary>Returns the request headers.</summary>
    /// <param name="key">The value of Sec-WebSocket-Key, which is 16 random bytes in base64.</param>
    public (string Name, string Value)[] Headers(string key) =>
        [
            .. PeerHeaders.Upgrade,
            ("Sec-WebSocket-Version", "13"),
            (PeerHeaders.Key, key),
            .. PeerHeaders.Sender(ClusterId, From, Incarnation, FeatureLevel),
            .. PeerHeaders.Announce(Limits),
            (ChannelHeader, Channel.ToString()),
            (ToHeader, PeerHeaders.Hex(To.Value)),
            (UrlsHeader, string.Join(',', PeerUrls.Select(Uri.EscapeDataString))),
            (NonceHeader, PeerHeaders.Hex(DialBackNonce)),
        ];

    /// <summary>Parses the request headers. Returns <c>null</c> if a header is missing or malformed.</summary>
    /// <param name="header">Returns the value of a request header, or <c>null</c> if it is absent.</param>
    public static PeerHandshake? Parse(Func<string, string?> header) =>
        PeerHeaders.ParseSender(header) is var (clusterId, from, incarnation, level)
        && PeerHeaders.ParseName<PeerChannel>(header(ChannelHeader)) is { } channel
        && PeerHeaders.ParseHex(header(ToHeader)) is { } to
        && PeerHeaders.ParseHex(header(NonceHeader)) is { } nonce
            ? new(channel, clusterId, from, new(to), ParseUrls(header(UrlsHeader) ?? ""), incarnation, nonce)
            {
                FeatureLevel = level,
                Limits = PeerHeaders.ParseLimits(header),
            }
            : null;

    static string[] ParseUrls(string list) =>
        [.. list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString)];
}

/// <summary>
/// A member's response to a <see cref="PeerHandshake"/>, which includes its cluster ID, member ID and incarnation.
/// </summary>
sealed record HandshakeResponse(HandshakeResult Result, ulong ClusterId, NodeId Member, ulong Incarnation)
{
    const string ResultHeader = "X-Peer-Result";

    /// <summary>The cluster's feature level, as far as the member has applied the log.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Oldest;

    /// <summary>The sender's limits, or <c>null</c> if its version announces none.</summary>
    public MemberLimits? Limits { get; init; }

    /// <summary>Returns the response headers.</summary>
    /// <param name="key">The request's Sec-WebSocket-Key.</param>
    public (string Name, string Value)[] Headers(string key) =>
        [
            .. Result == HandshakeResult.Accepted
                ? [.. PeerHeaders.Upgrade, ("Sec-WebSocket-Accept", ComputeAcceptKey(key))]
                : new[] { ("Cache-Control", "no-store") },
            .. PeerHeaders.Sender(ClusterId, Member, Incarnation, FeatureLevel),
            .. PeerHeaders.Announce(Limits),
            (ResultHeader, Result.ToString()),
        ];

    /// <summary>Parses the response headers. Returns <c>null</c> if the response is not from a member.</summary>
    /// <param name="header">Returns the value of a response header, or <c>null</c> if it is absent.</param>
    public static HandshakeResponse? Parse(Func<string, string?> header) =>
        PeerHeaders.ParseSender(header) is var (clusterId, member, incarnation, level)
        && header(ResultHeader) is { } result
            ? new(
                PeerHeaders.ParseName<HandshakeResult>(result) ?? HandshakeResult.UnsupportedVersion,
                clusterId,
                member,
                incarnation
            )
            {
                FeatureLevel = level,
                Limits = PeerHeaders.ParseLimits(header),
            }
            : null;

    [SuppressMessage(
        "Security",
        "CA5350",
        Justification = "RFC 6455 requires SHA-1 here. The hash is not used for security."
    )]
    static string ComputeAcceptKey(string key) =>
        Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11")));
}

/// <summary>The headers that both sides of the handshake send. Numbers are hexadecimal, as in etcd.</summary>
public static class PeerHeaders
{
    public const string Key = "Sec-WebSocket-Key",
        Protocol = "Sec-WebSocket-Protocol",
        Cluster = "X-Etcd-Cluster-ID",
        FeatureLevel = "X-Feature-Level";

    const string From = "X-Server-From",
        Incarnation = "X-Peer-Incarnation",
        Limits = "X-Peer-Limits";

    public static (string, string)[] Upgrade =>
        [("Connection", "Upgrade"), ("Upgrade", "websocket"), (Protocol, PeerHandshake.Protocol)];

    public static (string, string)[] Sender(ulong clusterId, NodeId member, ulong incarnation, uint level) =>
        [
            (Cluster, Hex(clusterId)),
            (From, Hex(member.Value)),
            (Incarnation, Hex(incarnation)),
            (FeatureLevel, Hex(level)),
        ];

    public static (ulong ClusterId, NodeId Member, ulong Incarnation, uint Level)? ParseSender(
        Func<string, string?> header
    ) =>
        ParseHex(header(Cluster)) is { } clusterId
        && ParseHex(header(From)) is { } member
        && ParseHex(header(Incarnation)) is { } incarnation
        && ParseHex(header(FeatureLevel)) is <= uint.MaxValue and var level
            ? (clusterId, new NodeId(member), incarnation, (uint)level)
            : null;

    /// <summary>Returns the optional header with a member's limits, which version 0.1.0 ignores.</summary>
    public static (string, string)[] Announce(MemberLimits? limits) =>
        limits is var (state, ceiling, quota)
            ? [(Limits, $"{state:x}-{ceiling:x}-{quota:x}-{limits.FirstLevelStateBytes:x}")]
            : [];

    /// <summary>Returns <c>null</c> if the header is missing, or has limits that no member can have.</summary>
    public static MemberLimits? ParseLimits(Func<string, string?> header) =>
        header(Limits)?.Split('-').Select(ParseHex).ToList()
            is [{ } state, <= MemberLimits.Unlimited and var ceiling, <= long.MaxValue and var quota, { } first, ..]
        && first >= (ulong)new MemoryBudget(MemoryBudget.MinBytes).FirstLevel.State
        && first <= state
        && state <= ceiling
            ? new MemberLimits((long)state, (long)ceiling, (long)quota) { FirstLevelStateBytes = (long)first }
            : null;

    public static string Hex(ulong number) => number.ToString("x", CultureInfo.InvariantCulture);

    public static ulong? ParseHex(string? text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    public static T? ParseName<T>(string? text)
        where T : struct, Enum => Enum.TryParse<T>(text, out var value) && Enum.GetName(value) == text ? value : null;
}
