using System.Net;
using System.Net.Sockets;

namespace Store.Client;

/// <summary>Reads the system's DNS configuration, and sends a query to its name servers in turn.</summary>
static class NameServers
{
    const int DnsPort = 53;

    static readonly TimeSpan ServerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the name servers and the search domains in /etc/resolv.conf.</summary>
    public static (IPEndPoint[] Servers, string[] Domains) ReadSystemConfiguration()
    {
        var settings = ReadWords("/etc/resolv.conf");
        var servers = settings
            .Where(words => words is ["nameserver", _, ..])
            .Select(words => IPAddress.TryParse(words[1], out var address) ? address : null)
            .OfType<IPAddress>();
        // The last search or domain directive wins.
        var search = settings.LastOrDefault(words => words is ["search" or "domain", ..]) ?? [];
        return (
            [.. servers.DefaultIfEmpty(IPAddress.Loopback).Select(address => new IPEndPoint(address, DnsPort))],
            [.. search.Skip(1)]
        );
    }

    /// <summary>Returns the words of each line of a configuration file, which may be missing.</summary>
    public static List<string[]> ReadWords(string path)
    {
        string[] lines = File.Exists(path) ? File.ReadAllLines(path) : [];
        return
        [
            .. lines.Select(line => line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
        ];
    }

    /// <summary>
    /// Returns the records from the first server that responds. Given all servers, <see cref="DnsResolver"/> would stop
    /// at one that returns an error such as SERVFAIL, and would wait for a silent one several times.
    /// </summary>
    /// <param name="name">The name or address in the query, for the error message.</param>
    /// <exception cref="IOException">No server responded.</exception>
    public static async Task<IReadOnlyList<TRecord>> QueryAsync<TRecord>(
        IReadOnlyList<IPEndPoint> servers,
        string name,
        Func<DnsResolver, CancellationToken, Task<DnsResult<TRecord>>> query,
        CancellationToken cancellationToken
    )
    {
        var failure = "";
        foreach (var server in servers)
        {
            await using var resolver = new DnsResolver(new DnsResolverOptions { Servers = [server] });
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(ServerTimeout);
            try
            {
                var result = await query(resolver, timeout.Token);
                if (result.ResponseCode is DnsResponseCode.NoError or DnsResponseCode.NxDomain)
                    return result.Records;
                failure = $"{server}: the server returned error {(int)result.ResponseCode}";
            }
            catch (InvalidDataException)
            {
                failure = $"{server}: the response is malformed";
            }
            catch (Exception exception) when (exception is OperationCanceledException or TimeoutException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failure = $"{server}: the server did not respond";
            }
            catch (Exception exception) when (exception is SocketException or IOException or ArgumentException)
            {
                failure = $"{server}: {exception.Message}";
            }
        }

        throw new IOException($"looking up {name}: {failure}");
    }
}
