using Store.Protocol.Replication;

namespace Testing;

/// <summary>A primary and its standbys, with authentication and one CA. Site A is the first primary.</summary>
public sealed class SiteGroup : IAsyncDisposable
{
    readonly ClusterCertificates certificates = new();

    SiteGroup(IEnumerable<int> sizes, string[] flags)
    {
        All =
        [
            .. sizes.Select(
                (size, index) =>
                    new LoopbackSite(
                        SiteSettings.NameOf(index),
                        LoopbackCluster.Create(Product.Store, size, certificates, ["--bcrypt-cost=4", .. flags])
                    )
            ),
        ];
        var urls = All.SelectMany(site => site.Cluster.Members.Zip(site.Urls)).ToDictionary();
        SiteSettings.Apply([.. All.Select(site => site.Cluster)], member => urls[member]);
    }

    public IReadOnlyList<LoopbackSite> All { get; }

    public void Deconstruct(out LoopbackSite a, out LoopbackSite b) => (a, b) = (All[0], All[1]);

    /// <summary>Starts two sites with one member each.</summary>
    public static Task<SiteGroup> StartAsync(params string[] flags) => StartAsync([1, 1], flags);

    /// <summary>Starts empty sites, and waits until every standby has the primary's users.</summary>
    public static Task<SiteGroup> StartAsync(IEnumerable<int> sizes, params string[] flags) =>
        StartAsync(sizes, Binaries.Store, flags);

    /// <inheritdoc cref="StartAsync(IEnumerable{int}, string[])"/>
    public static async Task<SiteGroup> StartAsync(IEnumerable<int> sizes, string program, IReadOnlyList<string> flags)
    {
        var group = new SiteGroup(sizes, [.. flags]);
        foreach (var member in group.All.SelectMany(site => site.Cluster.Members))
            member.Program = program;
        try
        {
            await Task.WhenAll(group.All.Select(site => site.StartAsync()));
            var primary = group.All[0];
            await primary.UntilRoleAsync(ClusterRole.Primary);
            // MemberProcess presents the certificate of the second user.
            foreach (var user in new[] { "root", "client 0" })
            {
                await primary.Root.Auth.UserAddAsync(new() { Name = user, Password = TenantCluster.PasswordOf(user) });
                await primary.Root.Auth.UserGrantRoleAsync(new() { User = user, Role = "root" });
            }
            await primary.Root.Auth.AuthEnableAsync(new());
            var revision = await primary.Root.PutAsync("first");
            await Task.WhenAll(group.All.Skip(1).Select(site => site.UntilFollowingAsync(revision)));
            return group;
        }
        catch
        {
            await group.DisposeAsync();
            throw;
        }
    }

    /// <summary>Cuts the links between the sites. Clients still reach every member.</summary>
    public void Partition()
    {
        foreach (var proxy in All.SelectMany(site => site.Proxies))
            proxy.Partition();
    }

    public void Heal()
    {
        foreach (var proxy in All.SelectMany(site => site.Proxies))
            proxy.Heal();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var site in All)
            await site.DisposeAsync();
        certificates.Dispose();
    }
}
