using System.Globalization;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// The name of a member, such as <c>orders-3</c> for the third member that the cluster ever had. Its StatefulSet has
/// the same name, its pod is <c>orders-3-0</c>, and its PVC is <c>data-orders-3-0</c>. Numbers are never reused, so
/// objects left over from an old member cannot be mistaken for those of a new member.
/// </summary>
public readonly record struct MemberName(string Cluster, int Number) : IComparable<MemberName>
{
    internal const string PeerUrlFlag = "--initial-advertise-peer-urls=";

    const string AgentSuffix = "-backup";

    public string Pod => $"{this}-0";

    public string Claim => $"data-{this}-0";

    /// <summary>The name of the backup agent's StatefulSet, if the agent is not a sidecar.</summary>
    public string Agent => $"{this}{AgentSuffix}";

    public string AgentPod => $"{Agent}-0";

    /// <summary>
    /// Returns the DNS name that peers and clients use. It omits the cluster domain, which is not always cluster.local.
    /// </summary>
    public string Host(string @namespace) => $"{Pod}.{Names.PeerService(Cluster)}.{@namespace}.svc";

    public string PeerUrl(string @namespace) => $"https://{Host(@namespace)}:{Ports.Peer}";

    public string ClientUrl(string @namespace, string scheme) => $"{scheme}://{Host(@namespace)}:{Ports.Client}";

    /// <summary>
    /// Parses a name such as <c>orders-3</c>. Returns <c>null</c> if it is not a member name of this cluster.
    /// </summary>
    public static MemberName? Parse(string cluster, string? name)
    {
        if (name is null || !name.StartsWith(cluster + "-", StringComparison.Ordinal))
            return null;
        var digits = name.AsSpan(cluster.Length + 1);
        return
            int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0
            && digits[0] != '0'
            ? new MemberName(cluster, number)
            : null;
    }

    /// <summary>
    /// Parses a pod name such as <c>orders-3-0</c>. Returns <c>null</c> if it is not the name of a member's pod.
    /// </summary>
    public static MemberName? FromPodName(string cluster, string pod) =>
        pod.EndsWith("-0", StringComparison.Ordinal) ? Parse(cluster, pod[..^2]) : null;

    public static MemberName? FromAgentName(string cluster, string set) =>
        set.EndsWith(AgentSuffix, StringComparison.Ordinal) ? Parse(cluster, set[..^AgentSuffix.Length]) : null;

    public static MemberName? FromAgentPodName(string cluster, string pod) =>
        pod.EndsWith("-0", StringComparison.Ordinal) ? FromAgentName(cluster, pod[..^2]) : null;

    public static MemberName? FromClaimName(string cluster, string claim) =>
        claim.StartsWith("data-", StringComparison.Ordinal) ? FromPodName(cluster, claim["data-".Length..]) : null;

    /// <summary>
    /// Returns the member that a peer URL belongs to. A member that was added but has not started appears in the member
    /// list with only its URL and no name.
    /// </summary>
    public static MemberName? FromPeerUrl(string cluster, string peerUrl)
    {
        if (!Uri.TryCreate(peerUrl, UriKind.Absolute, out var url))
            return null;
        return FromPodName(cluster, url.Host.Split('.')[0]);
    }

    public int CompareTo(MemberName other) => Number.CompareTo(other.Number);

    public override string ToString() => $"{Cluster}-{Number}";

    /// <summary>
    /// Returns the load balancer address that the member advertises, or <c>null</c> if none is assigned.
    /// </summary>
    public string? ExternalAddress(StoreCluster cluster)
    {
        var name = ToString();
        return cluster.Spec.Services.Members is null
            ? null
            : cluster.Status?.Members?.FirstOrDefault(member => member.Name == name)?.ExternalAddress;
    }
}
