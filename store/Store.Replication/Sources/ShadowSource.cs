using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State.Auth;
using Store.Storage.Files;
using Store.Telemetry.Throttling;

namespace Store.Replication.Sources;

/// <summary>
/// Chooses the member of etcd for each session of a shadow. A session uses only one member, because during a restore
/// the members can belong to different clusters.
/// </summary>
/// <param name="directory">A directory for temporary files.</param>
public sealed class ShadowSource(ShadowOptions options, string directory, TimeProvider time)
{
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    readonly TokenBucket throttle = TokenBucket.ForBytes(options.BytesPerSecond, burst: TimeSpan.FromSeconds(1), time);

    public ShadowOptions Options => options;

    /// <param name="users">The users that the shadow has.</param>
    /// <exception cref="ReplicationException">No member can be used.</exception>
    public async Task<IChangeSource> OpenAsync(Link link, AuthView users, CancellationToken canceled)
    {
        var member = options.MemberAt(await ChooseAsync(link, canceled));
        return SourceFactory.Opening(() =>
        {
            PrivateFile.CreateDirectory(directory);
            var snapshot = Path.Combine(directory, $"{Guid.NewGuid():n}.db");
            return new EtcdSource(new([new MemberClient(member)]), snapshot, EtcdTarget.Shadow, users)
            {
                Throttle = throttle,
                Pod = PodIdentity.Current,
                WouldDropCertificates = options.WouldDropCertificates,
            };
        });
    }

    /// <summary>
    /// Returns the advertised URLs that are safe to try. A loopback address means etcd's host, on which the shadow may
    /// not run, and credentials must not be sent in plaintext unless the administrator has chosen that.
    /// </summary>
    public static IEnumerable<string> Discovered(IReadOnlyList<string> configured, IEnumerable<string> advertised) =>
        from url in advertised.Except(configured)
        where SourceFactory.ValidateUrl(url) is null
        let found = new Uri(url)
        let known = configured.Select(each => new Uri(each))
        where known.Any(each => each.Scheme == found.Scheme && (each.IsLoopback || !found.IsLoopback))
        select url;

    /// <summary>Prefers the copied cluster to one that may have replaced it, and then configured URLs.</summary>
    async Task<string> ChooseAsync(Link link, CancellationToken canceled)
    {
        using var chosen = CancellationTokenSource.CreateLinkedTokenSource(canceled);
        List<Contact> contacts = [];
        try
        {
            foreach (var urls in new[] { options.Urls, Discovered(options.Urls, link.MemberUrls) })
            await foreach (var probe in Task.WhenEach(urls.Select(url => ProbeAsync(url, chosen.Token))))
            {
                var contact = await probe;
                if (contact.Failure is null && contact.Cluster == (link.Identity?.Incarnation ?? contact.Cluster))
                    return contact.Url;
                contacts.Add(contact);
            }
        }
        finally
        {
            await chosen.CancelAsync();
        }
        // A member that rejects the credentials explains more than one that is down.
        return contacts.Find(contact => contact.Failure is null)?.Url
            ?? throw contacts
                .MinBy(contact => contact.Failure!.Problem.Reason == ProblemReason.SourceUnreachable)!
                .Failure!;
    }

    async Task<Contact> ProbeAsync(string url, CancellationToken canceled)
    {
        try
        {
            var member = options.MemberAt(url) with { CommandTimeout = ProbeTimeout };
            using var etcd = new EtcdClient([SourceFactory.Opening(() => new MemberClient(member))]);
            return new Contact(url, (await etcd.HeaderAsync(canceled)).ClusterId, Failure: null);
        }
        catch (ReplicationException failure)
        {
            return new Contact(url, Cluster: 0, failure);
        }
    }

    sealed record Contact(string Url, ulong Cluster, ReplicationException? Failure);
}
