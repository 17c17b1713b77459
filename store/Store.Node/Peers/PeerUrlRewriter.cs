namespace Store.Node.Peers;

/// <summary>
/// Implements --peer-namespace, which rewrites the peer URLs of a cluster whose volumes were copied from another
/// Kubernetes namespace.
/// </summary>
/// <remarks>
/// For example, the members orders-1 to orders-3 run in the "shop" namespace, and their Raft logs contain URLs such as
/// http://orders-2-0.orders-peers.shop.svc:2380. Velero then restores copies of their volumes into the "trial"
/// namespace. Without rewriting, the restored members would look for each other in "shop". They would find either no
/// members or the original members, which have the same IDs.
/// </remarks>
public static class PeerUrlRewriter
{
    public const string Flag = "peer-namespace";

    /// <summary>
    /// Replaces the namespace in the DNS name of a pod behind a headless Service. All other URLs are returned
    /// unchanged.
    /// </summary>
    public static string Rewrite(string url, string @namespace)
    {
        // A URL from the log or from a caller's handshake is not necessarily valid.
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
