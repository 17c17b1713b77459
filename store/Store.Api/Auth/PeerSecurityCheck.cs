using System.Net;
using Store.Net;
using Store.Node.Loop;

namespace Store.Api.Auth;

/// <summary>
/// Checks that the peer port is secured when authentication is enabled. Members trust the user names in each other's
/// proposals, so any client that can reach the peer port can write as root. Authentication therefore requires peer
/// certificates, unless only local processes can reach that port.
/// </summary>
/// <remarks>
/// 1. The check is enforced on two administrative actions: enabling authentication (<c>etcdctl auth enable</c>) and
///    adding a member to a single-member cluster. At startup, the member only logs a warning. Failing at startup would
///    take down a long-running cluster on its first upgrade, or prevent all members from restarting after a power
///    failure.
/// 2. <c>--allow-unauthenticated-peers</c> is intended for networks in which another mechanism, such as a
///    NetworkPolicy, restricts the peer port to members.
/// 3. Loopback addresses are trusted in the same way as the user's own files, so scripts and tests that run a cluster
///    on one machine are not affected.
/// 4. A single-member cluster accepts no peer traffic (see <see cref="PeerServer"/>), so it does not need peer
///    certificates.
/// </remarks>
/// <param name="unauthenticatedUrl">
/// A peer URL that accepts unauthenticated peers, or <c>null</c> if no such URL exists or unauthenticated peers are
/// explicitly allowed.
/// </param>
/// <param name="isProtectedShadow">Whether the member is a shadow that has credentials for etcd.</param>
public sealed class PeerSecurityCheck(Uri? unauthenticatedUrl, INode node, bool isProtectedShadow)
{
    public const string Flag = "allow-unauthenticated-peers";

    /// <summary>A description of the problem and its fix, or <c>null</c> if peers can be trusted.</summary>
    string? Problem => unauthenticatedUrl is { } url ? Describe(url) : null;

    bool IsProtected => node.View.Auth.Enabled || (isProtectedShadow && !node.View.Replication.HasReplacedEtcd);

    /// <summary>The reason why authentication cannot be enabled, or <c>null</c> if it can be enabled.</summary>
    public string? AuthEnableError => node.View.Cluster.Members.Count > 1 ? Problem : null;

    /// <summary>
    /// The reason why a member cannot be added to a single-member cluster, or <c>null</c> if a member can be added.
    /// </summary>
    public string? MemberAddError => IsProtected && node.View.Cluster.Members.Count == 1 ? Problem : null;

    /// <summary>The warning to log if clients need credentials and the member's peer port is not secured.</summary>
    public string? Warning => IsProtected ? AuthEnableError : null;

    public static string Describe(Uri url) =>
        $"peer connections are not authenticated, so any client that can reach {url.OriginalString.TrimEnd('/')}"
        + $" could write as root; set --peer-cert-file, --peer-key-file, --peer-trusted-ca-file and"
        + $" --peer-client-cert-auth on all members, or set --{Flag} if only members can reach the peer ports";

    public static bool AcceptsUnauthenticatedPeers(Uri url, bool requiresCertificate) =>
        !(
            UnixSockets.IsUnix(url)
            || url.Host == "localhost"
            || (IPAddress.TryParse(url.DnsSafeHost, out var address) && IPAddress.IsLoopback(address))
        ) && (url.Scheme == "http" || !requiresCertificate);
}
