using System.Collections.Immutable;
using System.Globalization;
using Store.Client;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Peers;

namespace Store.Discovery;

/// <summary>
/// Discovers members from the SRV records "_etcd-server._tcp.DOMAIN" and "_etcd-server-ssl._tcp.DOMAIN". SRV records do
/// not contain member names. The local member is identified by its peer URLs, and the other members are named "0", "1"
/// and so on until they publish their own names.
/// </summary>
sealed class SrvDiscovery(DiscoveryOptions.Srv options, InitialMember self, SrvResolver records)
{
    /// <summary>Resolves the SRV records and returns the members.</summary>
    /// <exception cref="BootException">No records exist, or none matches this member.</exception>
    public async Task<ImmutableArray<InitialMember>> FindAsync(CancellationToken cancellationToken)
    {
        var suffix = options.ServiceName.Length > 0 ? "-" + options.ServiceName : "";
        var secured = $"_etcd-server-ssl{suffix}._tcp.{options.Domain}";
        var plain = $"_etcd-server{suffix}._tcp.{options.Domain}";
        async Task<IEnumerable<string>> UrlsAsync(string name, string scheme) =>
            (await records.FindAsync(name, cancellationToken)).Select(target =>
                $"{scheme}://{target.Host}:{target.Port}"
            );
        try
        {
            var urls = (await UrlsAsync(secured, "https")).Union(await UrlsAsync(plain, "http")).ToArray();
            if (urls.Length == 0)
                throw new BootException(
                    $"error querying DNS SRV records: neither {secured} nor {plain} "
                        + (
                            records.Failure is { } failure
                                ? $"was found; check --discovery-srv and the name servers: {failure.Message}"
                                : "exists; check --discovery-srv"
                        )
                );
            return ToMembers(urls);
        }
        catch (IOException exception)
        {
            throw new BootException($"error querying DNS SRV records: {exception.Message}");
        }
    }

    ImmutableArray<InitialMember> ToMembers(string[] urls)
    {
        var own = self.PeerUrls.SelectMany(PeerUrls.AddressesOf).ToHashSet();
        // Use the URL from the record for the local member too, so that all members compute the same IDs.
        var others = new List<InitialMember>();
        var localUrls = new List<string>();
        foreach (var url in urls)
        {
            if (self.PeerUrls.Contains(url) || own.Overlaps(PeerUrls.AddressesOf(url)))
                localUrls.Add(url);
            else
                others.Add(new(others.Count.ToString(CultureInfo.InvariantCulture), [url]));
        }

        if (localUrls.Count == 0)
            throw new BootException(
                $"none of the DNS SRV records ({string.Join(", ", urls)}) matches this member; one record must have the"
                    + $" host and port of --initial-advertise-peer-urls={string.Join(',', self.PeerUrls)}"
            );
        InitialMember named = new(self.Name, [.. localUrls.Order(StringComparer.Ordinal)]);
        return [.. others.Append(named).OrderBy(member => member.Name, StringComparer.Ordinal)];
    }
}
