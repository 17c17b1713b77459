namespace Store.Replication.Sources;

/// <summary>A member's configuration of the sites that hold its data.</summary>
/// <param name="Name">The member's own site.</param>
/// <param name="Urls">The client URLs of all sites by name, in the order of the configuration.</param>
/// <param name="StartupTimeout">How long a primary waits for the other sites, or <c>null</c> for no limit.</param>
public sealed record SiteOptions(string Name, ILookup<string, string> Urls, TimeSpan? StartupTimeout)
{
    public IEnumerable<string> Others => Urls.Select(site => site.Key).Where(name => name != Name);
}
