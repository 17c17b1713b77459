using Microsoft.Extensions.Logging;
using Store.Client;
using Store.Node.Loop;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Security;
using Store.State.Keyspaces;
using Store.Storage;

namespace Store.Replication.Access;

/// <summary>The flags of a member that name its source.</summary>
/// <param name="SiteCredentials">The --replication-credentials-dir, which a member with sites always has.</param>
public sealed record SourceFlags(ShadowOptions? Shadow, SiteOptions? Sites, string? SiteCredentials);

/// <summary>Keeps a member's <see cref="SourceAccess"/> current. It runs on followers too.</summary>
/// <param name="hasOpenListener">Whether the member accepts any client without a certificate.</param>
public sealed partial class SourceAccessMonitor(
    INode node,
    SourceFlags flags,
    SourceAccessFile file,
    bool hasOpenListener,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The pause between probes while the link is healthy.</summary>
    static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);

    volatile SourceAccess access = file.Read();
    volatile CopySettings settings = SettingsOf(flags, node.View.Replication, hasOpenListener);

    public ClientRestriction Restriction => access.RestrictionOf(node.View.Replication, settings);

    /// <param name="tightened">Called when the restriction has increased.</param>
    public Task RunAsync(Action tightened, CancellationToken stopping) =>
        Task.WhenAll(RecordAsync(tightened, stopping), hasOpenListener ? ProbeAsync(stopping) : Task.CompletedTask);

    static CopySettings SettingsOf(SourceFlags flags, ReplicationView replication, bool hasOpenListener)
    {
        // Without its flags, a shadow knows only the URLs from which it was created.
        var hasCertificate = flags.Shadow?.HasCertificate
            ?? replication.Cluster?.Link.Source?.Urls.Any(url => url.StartsWith("https:", StringComparison.Ordinal));
        return new(flags.Shadow is not null, hasCertificate ?? false, hasOpenListener);
    }

    async Task RecordAsync(Action tightened, CancellationToken stopping)
    {
        var (saved, reported) = (access, ClientRestriction.None);
        while (!stopping.IsCancellationRequested)
        {
            settings = SettingsOf(flags, node.View.Replication, hasOpenListener);
            var current = Update(known => known.After(node.View.Replication.Cluster));
            var restriction = Restriction;
            if (restriction > reported)
            {
                tightened();
                Restricted(logger, CopyGate.Describe(restriction));
            }
            reported = restriction;
            if (current != saved && TrySave(current))
                saved = current;
            await PauseAsync(stopping);
        }
    }

    async Task ProbeAsync(CancellationToken stopping)
    {
        for (long? probed = null; !stopping.IsCancellationRequested; await PauseAsync(stopping))
        {
            var replication = node.View.Replication;
            var isInSync = IsInSync(replication.Cluster);
            if (isInSync && probed is { } last && time.GetElapsedTime(last) < ProbeInterval)
                continue;
            probed = time.GetTimestamp();
            var members = SourceMembersOf(replication);
            var isPlaintext = members is [_, ..] && members.All(member => member.Endpoint.Scheme == Uri.UriSchemeHttp);
            var isRequested =
                isPlaintext && isInSync ? false : await CertificateProbe.IsRequestedAsync(members, stopping);
            Update(known => known.AfterProbe(isRequested, settings.HasCertificate));
        }
    }

    bool IsInSync(LinkState? link) =>
        link is { Link.Stage: LinkStage.Following, Problem: null }
        && link.LagMs(time.GetUtcNow().ToUnixTimeMilliseconds()) < ProbeInterval.TotalMilliseconds;

    /// <summary>Returns no members if this cluster has no source, or cannot use its credentials.</summary>
    List<MemberOptions> SourceMembersOf(ReplicationView replication)
    {
        try
        {
            if (flags.Shadow is { } shadow)
                return replication.HasReplacedEtcd ? [] : [.. shadow.Urls.Select(shadow.MemberAt)];
            if (flags.Sites is not { } sites || replication.OwnsEpoch)
                return [];
            var primary = sites.Others.Where(site => site == replication.Latest?.Site).ToList();
            return
            [
                .. from site in primary is [] ? sites.Others : primary
                from url in sites.Urls[site]
                select SourceDirectory.MemberAt(url, flags.SiteCredentials!),
            ];
        }
        catch (ReplicationException)
        {
            // The link reports the problem.
            return [];
        }
    }

    SourceAccess Update(Func<SourceAccess, SourceAccess> change)
    {
        lock (file)
            return access = change(access);
    }

    bool TrySave(SourceAccess current)
    {
        try
        {
            file.Write(current);
            return true;
        }
        catch (Exception e) when (e is StorageException or IOException or UnauthorizedAccessException)
        {
            // The member reports a full or failing disk, and the next check tries again.
            return false;
        }
    }

    async Task PauseAsync(CancellationToken stopping) =>
        await Task.Delay(CheckInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    [LoggerMessage(Level = LogLevel.Warning, Message = "serving data only to trusted clients")]
    static partial void Restricted(ILogger logger, string reason);
}
