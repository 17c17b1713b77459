namespace Store.Node.Peers;

/// <summary>
/// Implements --peer-namespace: rewrites the peer URLs of a cluster whose volumes were copied from another Kubernetes
/// namespace.
/// </summary>
/// <remarks>
/// 1. orders-1 to -3 serve in namespace shop, and each log says http://orders-2-0.orders-peers.shop.svc:2380;
/// 2. Velero brings copies of their volumes into namespace trial;
/// 3. by that log the copies would look for one another in shop. There is nobody, or there are the members that they
///    are copies of, with the same ids.
/// </remarks>
public static class PeerUrlRewriter
{
    public const string Flag = "peer-namespace";

    /// <summary>Names of pods behind a headless Service alone have a namespace. All else stays.</summary>
    public static string Move(string url, string @namespace)
    {
        // What the log says, and a caller of itself, need not be an address.
        if (!Uri.TryCreate(url, UriKind.Absolute, out var address))
            return url;
        var host = address.Host;
        return host.Split('.') is [var pod, var service, _, "svc", .. var domain]
            ? url.Replace(
                host,
                string.Join('.', [pod, service, @namespace, "svc", .. domain]),
                StringComparison.OrdinalIgnoreCase
            )
            : url;
    }
}
