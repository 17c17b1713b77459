using System.Collections.Immutable;
using System.Net;
using DnsClient;
using DnsClient.Protocol;

namespace Store.Client;

/// <summary>The target host and port of an SRV record (RFC 2782).</summary>
public readonly record struct SrvTarget(string Host, int Port);

/// <summary>
/// Resolves SRV records. DnsClient sends the queries, and this class adds support for search domains, which DnsClient
/// lacks.
/// </summary>
/// <param name="domains">The search domains to try if a name does not resolve as given.</param>
public sealed class SrvResolver(IReadOnlyList<IPEndPoint> servers, params IReadOnlyList<string> domains)
{
    const int DnsPort = 53;

    /// <summary>Creates a resolver that uses the name servers and search domains in /etc/resolv.conf.</summary>
    public static SrvResolver FromSystemConfiguration()
    {
        string[] lines = File.Exists("/etc/resolv.conf") ? File.ReadAllLines("/etc/resolv.conf") : [];
        var settings = lines.Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).ToList();
        var servers = settings
            .Where(words => words is ["nameserver", _, ..])
            .Select(words => IPAddress.TryParse(words[1], out var address) ? address : null)
            .OfType<IPAddress>();
        // The last search or domain directive wins.
        var search = settings.LastOrDefault(words => words is ["search" or "domain", ..]) ?? [];
        return new(
            [.. servers.DefaultIfEmpty(IPAddress.Loopback).Select(address => new IPEndPoint(address, DnsPort))],
            [.. search.Skip(1)]
        );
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

    /// <summary>
    /// Returns the records from the first server that responds, ordered by priority. This method iterates over the
    /// servers itself, because DnsClient would also try the next server after NXDOMAIN and fail if that server is down.
    /// </summary>
    async Task<ImmutableArray<SrvTarget>> QueryAsync(string name, CancellationToken cancellationToken)
    {
        var failure = "";
        foreach (var server in servers)
        {
            try
            {
                var response = await ClientOf(server).QueryAsync(name, QueryType.SRV, QueryClass.IN, cancellationToken);
                var code = response.Header.ResponseCode;
                if (code is DnsHeaderResponseCode.NoError or DnsHeaderResponseCode.NotExistentDomain)
                    return [.. response.Answers.SrvRecords().OrderBy(record => record.Priority).Select(TargetOf)];
                failure = $"{server}: the server returned error {(int)code}";
            }
            catch (DnsResponseParseException)
            {
                failure = $"{server}: the response is malformed";
            }
            catch (Exception exception) when (exception is DnsResponseException or ArgumentException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failure = $"{server}: {exception.GetBaseException().Message}";
            }
        }

        throw new IOException($"looking up {name}: {failure}");
    }

    static LookupClient ClientOf(IPEndPoint server) =>
        new(
            new LookupClientOptions(server)
            {
                Timeout = TimeSpan.FromSeconds(3),
                Retries = 0,
                // Disables EDNS, which some forwarders reject. Larger responses fall back to TCP.
                ExtendedDnsBufferSize = DnsQueryOptions.MinimumBufferSize,
            }
        );

    static SrvTarget TargetOf(SrvRecord record) => new(record.Target.Value.TrimEnd('.'), record.Port);
}
