using System.Net;
using System.Net.Sockets;
using Store.Net;

namespace Store.Node.Peers;

/// <summary>Peer URLs by where they lead: one may name a host, and another its address.</summary>
public static class PeerUrls
{
    /// <summary>As in etcd, names are looked up only where the texts differ.</summary>
    public static bool AreSame(IReadOnlyCollection<string> some, IReadOnlyCollection<string> others) =>
        some.ToHashSet(StringComparer.Ordinal).SetEquals(others)
        || (
            some.Count == others.Count
            && some.All(url => others.Any(other => AreSame(url, other)))
            && others.All(other => some.Any(url => AreSame(url, other)))
        );

    static bool AreSame(string url, string other) =>
        url == other
        || (
            !UnixSockets.IsUnix(url)
            && !UnixSockets.IsUnix(other)
            && new Uri(url).Scheme == new Uri(other).Scheme
            && AddressesOf(url).Intersect(AddressesOf(other)).Any()
        );

    /// <summary>None for a name that does not resolve yet.</summary>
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
