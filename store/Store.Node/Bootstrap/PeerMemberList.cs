using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Store.Net;
using Store.Net.Dialing;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Protocol;
using Store.Raft;
using Store.State;
using Store.State.Membership;

namespace Store.Node.Bootstrap;

/// <summary>The response to etcd's GET /members on the peer port, with its age in additional headers.</summary>
/// <param name="Applied">The applied index of the state that the list was read from.</param>
/// <param name="IsCurrent">Whether the list reflects every change that was committed before the request.</param>
public sealed record PeerMemberList(
    ulong ClusterId,
    IReadOnlyList<ClusterMember> Members,
    LogIndex Applied,
    bool IsCurrent
)
{
    public const string Path = "/members";

    /// <summary>The cluster's feature level. A member of etcd reports none.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Oldest;

    /// <summary>The memory of the cluster's state, or 0 if the peer does not report it.</summary>
    public long StateBytes { get; init; }

    /// <summary>The cluster's state limit, or 0 if the peer does not report it.</summary>
    public long StateLimit { get; init; }

    const string LinearizableParameter = "linearizable",
        AppliedHeader = "X-Applied-Index",
        CurrentHeader = "X-Linearizable",
        StateHeader = "X-State-Bytes",
        StateLimitHeader = "X-State-Limit";

    /// <summary>How long a peer waits for a quorum before it responds with the list that it has.</summary>
    static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(3);
    static readonly TimeSpan RequestTimeout = QuorumTimeout + TimeSpan.FromSeconds(5);

    /// <summary>Sets the headers of the response to a request for the list, and returns its JSON body.</summary>
    public static async Task<byte[]> PrepareResponseAsync(
        HttpContext http,
        ulong clusterId,
        INode node,
        TimeProvider time
    )
    {
        var headers = http.Response.Headers;
        if (http.Request.Query.ContainsKey(LinearizableParameter))
        {
            var read = node.ReadIndexAsync(http.RequestAborted).AsTask();
            var timeout = Task.Delay(QuorumTimeout, time, http.RequestAborted);
            if (await Task.WhenAny(read, timeout) == read && await read == StoreError.None)
                headers[CurrentHeader] = "true";
        }
        var view = node.View;
        headers[PeerHeaders.Cluster] = PeerHeaders.Hex(clusterId);
        headers[PeerHeaders.FeatureLevel] = PeerHeaders.Hex(view.Cluster.FeatureLevel);
        headers[AppliedHeader] = PeerHeaders.Hex(view.Applied.Value);
        headers[StateHeader] = PeerHeaders.Hex((ulong)view.ResidentBytes);
        headers[StateLimitHeader] = PeerHeaders.Hex((ulong)view.Limits.StateBytes);
        return MemberListJson.Format(view.Cluster);
    }

    /// <summary>Returns a peer's list, or <c>null</c> and the reason if there is no valid response.</summary>
    /// <param name="linearizable">Whether the peer first tries to catch up with a quorum.</param>
    internal static async Task<(PeerMemberList? List, string? Failure)> FetchAsync(
        HttpDialer tls,
        string url,
        bool linearizable,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var peer = new Uri(url);
            var target = new Uri(UnixSockets.HttpUrlOf(peer), linearizable ? $"{Path}?{LinearizableParameter}" : Path);
            using var http = new HttpClient(tls.CreateHandler(peer)) { Timeout = RequestTimeout };
            using var response = await http.GetAsync(target, cancellationToken);
            response.EnsureSuccessStatusCode();
            var list = new PeerMemberList(
                Number(response, PeerHeaders.Cluster)
                    ?? throw new FormatException("the response contains no cluster ID"),
                MemberListJson.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken)),
                new(Number(response, AppliedHeader) ?? 0),
                response.Headers.Contains(CurrentHeader)
            )
            {
                FeatureLevel = uint.CreateSaturating(
                    Number(response, PeerHeaders.FeatureLevel) ?? FeatureLevels.Oldest
                ),
                StateBytes = long.CreateSaturating(Number(response, StateHeader) ?? 0),
                StateLimit = long.CreateSaturating(Number(response, StateLimitHeader) ?? 0),
            };
            return (list, null);
        }
        catch (Exception e)
            when (e is HttpRequestException or JsonException or FormatException or OperationCanceledException)
        {
            return (null, $"{url}: {e.Message}");
        }
    }

    static ulong? Number(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values)
        && ulong.TryParse(values.First(), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
