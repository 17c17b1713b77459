using System.Net;

namespace Store.Client;

/// <summary>
/// Finds all names of an address, whereas the C library returns only the first. For example, a pod has one name for
/// each Service that selects it.
/// </summary>
public sealed class ReverseResolver(IReadOnlyList<IPEndPoint> servers, string hostsFile)
{
    /// <summary>Creates a resolver that uses /etc/hosts and the name servers in /etc/resolv.conf.</summary>
    public static ReverseResolver FromSystemConfiguration() =>
        new(NameServers.ReadSystemConfiguration().Servers, "/etc/hosts");

    /// <summary>
    /// Returns the names in the hosts file or, if it has none, in DNS. The result is empty if no server responds.
    /// </summary>
    public async Task<string[]> FindAsync(IPAddress address, CancellationToken cancellationToken)
    {
        if (FindInHostsFile(address) is [_, ..] local)
            return local;
        try
        {
            var records = await NameServers.QueryAsync(
                servers,
                address.ToString(),
                (resolver, token) => resolver.ResolvePtrAsync(address, token),
                cancellationToken
            );
            return [.. records.Select(record => record.Name.TrimEnd('.'))];
        }
        catch (IOException)
        {
            return [];
        }
    }

    string[] FindInHostsFile(IPAddress address) =>
        [
            .. NameServers
                .ReadWords(hostsFile)
                .Where(words => words.Length > 0 && IPAddress.TryParse(words[0], out var own) && own.Equals(address))
                .SelectMany(words => words.Skip(1))
                .Select(name => name.TrimEnd('.')),
        ];
}
