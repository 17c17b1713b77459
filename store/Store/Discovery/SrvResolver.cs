using System.Collections.Immutable;
using System.Net;
using DnsClient;
using DnsClient.Protocol;

namespace Store.Discovery;

/// <summary>Where a service of a domain is (RFC 2782).</summary>
readonly record struct SrvTarget(string Host, int Port);

/// <summary>
/// Resolves SRV records. DnsClient sends the queries; this class adds the search domains, which it lacks.
/// </summary>
/// <param name="domains">In which a name is looked for that does not exist as it stands.</param>
sealed class SrvResolver(IReadOnlyList<IPEndPoint> servers, params IReadOnlyList<string> domains)
{
    const int DnsPort = 53;

    /// <summary>Uses the name servers and search domains of /etc/resolv.conf.</summary>
    public static SrvResolver OfSystem()
    {
        string[] lines = File.Exists("/etc/resolv.conf") ? File.ReadAllLines("/etc/resolv.conf") : [];
        var settings = lines.Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).ToList();
        var servers = settings
            .Where(words => words is ["nameserver", _, ..])
            .Select(words => IPAddress.TryParse(words[1], out var address) ? address : null)
            .OfType<IPAddress>();
        // The last one counts.
        var search = settings.LastOrDefault(words => words is ["search" or "domain", ..]) ?? [];
        return new(
            [.. servers.DefaultIfEmpty(IPAddress.Loopback).Select(address => new IPEndPoint(address, DnsPort))],
            [.. search.Skip(1)]
        );
    }

    /// <summary>Why a name that was not found may exist all the same; null when the servers have said no each
    /// time.</summary>
    public IOException? Failure { get; private set; }

    /// <summary>Empty when the name does not exist. As for etcd it may lack its end: pods name a Service without the
    /// domain of their Kubernetes.</summary>
    /// <exception cref="IOException">No server has answered.</exception>
    public async Task<ImmutableArray<SrvTarget>> FindAsync(string name, CancellationToken cancellationToken)
    {
        var (failure, isAnswered) = (default(IOException), false);
        // A dot at the end says that nothing is missing there.
        string[] names = name.EndsWith('.') ? [name] : [name, .. domains.Select(domain => $"{name}.{domain}")];
        foreach (var whole in names)
        {
            try
            {
                if (await QueryAsync(whole, cancellationToken) is { IsEmpty: false } found)
                    return found;
                isAnswered = true;
            }
            catch (IOException exception)
            {
                // A server that reaches no others may know the next name.
                failure ??= exception;
            }
        }
        if (failure is not null && !isAnswered)
            throw failure;
        Failure ??= failure;
        return [];
    }

    /// <summary>Returns the records of the first server that responds, by priority. The servers are tried here because
    /// the client would also try the next one after NXDOMAIN, and fail if that one is down.</summary>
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
                failure = $"{server}: the server answered with error {(int)code}";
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
