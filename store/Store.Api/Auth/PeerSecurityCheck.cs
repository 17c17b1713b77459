using System.Net;
using Store.Net;
using Store.Node.Replication;

namespace Store.Api.Auth;

/// <summary>
/// Members trust the user names in each other's proposals, so any client of the peer port can write as root.
/// Authentication therefore needs peer certificates, unless only local processes can reach that port.
/// </summary>
/// <remarks>
/// 1. It is refused where somebody decides: when authentication is turned on (`etcdctl auth enable`), and when a member
/// that was alone gets others. Not at the start: that would stop a cluster that runs so since long at its first
/// upgrade, or, worse, all of its members after a power failure. A member that starts so says it in its log.
/// 2. `--allow-open-peers` is for networks in which something else, such as a NetworkPolicy, keeps everybody but
/// members off the port.
/// 3. Loopback is left alone, like files of this user's own, and with it the scripts and tests that run a cluster on
///    one machine.
/// 4. A member that is alone lets nobody speak as a member (<see cref="PeerServer"/>), so it needs no certificates for
/// that.
/// </remarks>
/// <param name="openUrl">A peer URL that accepts unauthenticated peers; null if there is none, or if that is
/// allowed.</param>
public sealed class PeerSecurityCheck(Uri? openUrl, INode loop)
{
    public const string Flag = "allow-open-peers";

    /// <summary>Null when members may be trusted; else what is wrong, and what to do.</summary>
    string? Problem =>
        openUrl is { } url
            ? $"members do not have to prove who they are: whoever reaches {url.OriginalString.TrimEnd('/')}"
                + " could write as root; give --peer-cert-file, --peer-key-file, --peer-trusted-ca-file and"
                + " --peer-client-cert-auth to all members, or, where nobody else reaches their peer ports,"
                + $" --{Flag}"
            : null;

    /// <summary>Why authentication may not be turned on.</summary>
    public string? WhyNotGuarded => loop.View.Cluster.Members.Count > 1 ? Problem : null;

    /// <summary>Why a member that is alone may not get others.</summary>
    public string? WhyNotJoined => loop.View is { Auth.Enabled: true, Cluster.Members.Count: 1 } ? Problem : null;

    /// <summary>What a member has to say when it serves with authentication on.</summary>
    public string? Warning => loop.View.Auth.Enabled ? WhyNotGuarded : null;

    public static bool IsOpen(Uri url, bool requiresCertificate) =>
        !(
            UnixSockets.IsUnix(url)
            || url.Host == "localhost"
            || (IPAddress.TryParse(url.DnsSafeHost, out var address) && IPAddress.IsLoopback(address))
        ) && (url.Scheme == "http" || !requiresCertificate);
}
