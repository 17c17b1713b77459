namespace Store.Client;

/// <summary>
/// Finds client URLs in the SRV records "_etcd-client-ssl._tcp.DOMAIN" and "_etcd-client._tcp.DOMAIN", as etcdctl does.
/// </summary>
/// <param name="serviceName">The suffix that distinguishes the clusters in one domain, or <c>null</c>.</param>
public sealed class EndpointDiscovery(SrvResolver records, string domain, string? serviceName)
{
    /// <param name="allowInsecure">
    /// Whether to accept plaintext endpoints and hosts outside the domain. DNS is not authenticated, so a forged record
    /// could name any host for which the attacker has a certificate.
    /// </param>
    /// <exception cref="IOException">No name server responded.</exception>
    public async Task<string[]> FindAsync(bool allowInsecure, CancellationToken cancellationToken)
    {
        var suffix = serviceName is { Length: > 0 } ? "-" + serviceName : "";
        var secure = await records.FindAsync($"_etcd-client-ssl{suffix}._tcp.{domain}", cancellationToken);
        var urls = secure.Where(target => allowInsecure || IsInDomain(target)).Select(target => UrlOf("https", target));
        if (!allowInsecure)
            return [.. urls];
        var plain = await records.FindAsync($"_etcd-client{suffix}._tcp.{domain}", cancellationToken);
        return [.. urls, .. plain.Select(target => UrlOf("http", target))];
    }

    bool IsInDomain(SrvTarget target) =>
        $".{target.Host}".EndsWith($".{domain.TrimEnd('.')}", StringComparison.OrdinalIgnoreCase);

    static string UrlOf(string scheme, SrvTarget target) => $"{scheme}://{target.Host}:{target.Port}";
}
