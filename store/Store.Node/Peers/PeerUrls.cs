using System.Net;
using System.Net.Sockets;
using Store.Net;

namespace Store.Node.Peers;

/// <summary>
/// Compares peer URLs by the endpoints that they resolve to, so that a host name can match its IP address.
/// </summary>
public static class PeerUrls
{
    /// <summary>
    /// Returns whether two sets of URLs are equivalent. As in etcd, names are resolved only if the URLs differ as text.
    /// </summary>
    public static bool AreSame(IReadOnlyCollection<string> first, IReadOnlyCollection<string> second) =>
        first.ToHashSet(StringComparer.Ordinal).SetEquals(second)
        || (
            first.Count == second.Count
            && first.All(url => second.Any(other => AreSame(url, other)))
            && second.All(other => first.Any(url => AreSame(url, other)))
        );

    static bool AreSame(string url, string other) =>
        url == other
        || (
            !UnixSockets.IsUnix(url)
            && !UnixSockets.IsUnix(other)
            && new Uri(url).Scheme == new Uri(other).Scheme
            && AddressesOf(url).Intersect(AddressesOf(other)).Any()
        );

    /// <summary>Resolves a URL to its endpoints. The result is empty if the name does not resolve yet.</summary>
    public static IEnumerable<IPEndPoint> AddressesOf(string url)
    {
        var uri = new Uri(url);
        try
        {
            return Dns.GetHostAddresses(uri.DnsSafeHost).Select(address => new IPEndPoint(address, uri.Port));
        }
        catch (SocketException)
        {
            return [];
        }
    }
}
