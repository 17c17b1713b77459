using System.Collections.Immutable;
using System.Net;

namespace Store.Client;

/// <summary>The target host and port of an SRV record (RFC 2782).</summary>
public readonly record struct SrvTarget(string Host, int Port);

/// <summary>Resolves SRV records with search domains, which <see cref="DnsResolver"/> does not apply.</summary>
/// <param name="domains">The search domains to try if a name does not resolve as given.</param>
public sealed class SrvResolver(IReadOnlyList<IPEndPoint> servers, params IReadOnlyList<string> domains)
{
    /// <summary>Creates a resolver that uses the name servers and search domains in /etc/resolv.conf.</summary>
    public static SrvResolver FromSystemConfiguration()
    {
        var (servers, domains) = NameServers.ReadSystemConfiguration();
        return new(servers, domains);
    }

    /// <summary>
    /// The first DNS error from a lookup that found no records, or <c>null</c> if every query received a definitive
    /// response. If this property is set, the name may exist even though it was not found.
    /// </summary>
    public IOException? Failure { get; private set; }

    /// <summary>
    /// Returns the SRV targets of a name, or an empty array if the name does not exist. As in etcd, the name may be
    /// relative, because pods refer to a Service without the Kubernetes cluster domain.
    /// </summary>
    /// <exception cref="IOException">No server responded.</exception>
    public async Task<ImmutableArray<SrvTarget>> FindAsync(string name, CancellationToken cancellationToken)
    {
        var failure = default(IOException);
        var gotResponse = false;
        // A trailing dot marks a fully qualified name.
        string[] names = name.EndsWith('.') ? [name] : [name, .. domains.Select(domain => $"{name}.{domain}")];
        foreach (var candidate in names)
        {
            try
            {
                if (await QueryAsync(candidate, cancellationToken) is { IsEmpty: false } found)
                    return found;
                gotResponse = true;
            }
            catch (IOException exception)
            {
                // Try the next candidate name. The DNS server may be able to resolve it even if its upstream servers
                // are unreachable.
                failure ??= exception;
            }
        }
        if (failure is not null && !gotResponse)
            throw failure;
        Failure ??= failure;
        return [];
    }

    async Task<ImmutableArray<SrvTarget>> QueryAsync(string name, CancellationToken cancellationToken)
    {
        var records = await NameServers.QueryAsync(
            servers,
            name,
            (resolver, token) => resolver.ResolveSrvAsync(name, token),
            cancellationToken
        );
        return [.. records.OrderBy(record => record.Priority).Select(TargetOf)];
    }

    static SrvTarget TargetOf(SrvRecord record) => new(record.Target.TrimEnd('.'), record.Port);
}
