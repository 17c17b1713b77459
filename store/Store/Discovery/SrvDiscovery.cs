using System.Collections.Immutable;
using System.Globalization;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Peers;

namespace Store.Discovery;

/// <summary>
/// The members as the records "_etcd-server._tcp.DOMAIN" and "_etcd-server-ssl._tcp.DOMAIN" name them. A record has no
/// name of a member: this one recognizes itself by its peer URLs, the others are called "0", "1", ... until they tell
/// their own names.
/// </summary>
sealed class SrvDiscovery(DiscoveryOptions.Srv options, InitialMember self, SrvResolver records)
{
    /// <exception cref="BootException">There are no records, or none is this member's.</exception>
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
            return Named(urls);
        }
        catch (IOException exception)
        {
            throw new BootException($"error querying DNS SRV records: {exception.Message}");
        }
    }

    ImmutableArray<InitialMember> Named(string[] urls)
    {
        var own = self.PeerUrls.SelectMany(PeerUrls.AddressesOf).ToHashSet();
        // Also under the url of the record, not of the flag: all members must compute the same ids from the same
        // records.
        var (others, mine) = (new List<InitialMember>(), new List<string>());
        foreach (var url in urls)
        {
            if (self.PeerUrls.Contains(url) || own.Overlaps(PeerUrls.AddressesOf(url)))
                mine.Add(url);
            else
                others.Add(new(others.Count.ToString(CultureInfo.InvariantCulture), [url]));
        }

        if (mine.Count == 0)
            throw new BootException(
                $"none of the DNS SRV records ({string.Join(", ", urls)}) is this member's: one must name the"
                    + $" host and port of --initial-advertise-peer-urls={string.Join(',', self.PeerUrls)}"
            );
        InitialMember named = new(self.Name, [.. mine.Order(StringComparer.Ordinal)]);
        return [.. others.Append(named).OrderBy(member => member.Name, StringComparer.Ordinal)];
    }
}
