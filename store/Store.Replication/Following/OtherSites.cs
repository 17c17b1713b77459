using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>The other sites of a cluster.</summary>
/// <param name="sources">The sites by name.</param>
public sealed class OtherSites(IReadOnlyDictionary<string, IChangeSource> sources) : IDisposable
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether this cluster's site precedes all others in the configuration.</summary>
    public bool IsFirstSite { get; init; }

    /// <exception cref="ReplicationException">The site is not configured.</exception>
    public IChangeSource this[string site] =>
        sources.GetValueOrDefault(site)
        ?? throw new ReplicationException(ProblemReason.Failed, $"site {site} is missing from this member's --sites");

    /// <summary>
    /// Exchanges states with every site, and applies what the cluster learns as soon as each responds.
    /// </summary>
    /// <param name="checksumRevision">The revision whose checksum the sites return, or 0.</param>
    /// <exception cref="ReplicationException">This cluster cannot be written.</exception>
    public async Task<SiteSurvey> SurveyAsync(IChangeTarget target, long checksumRevision, CancellationToken canceled)
    {
        var request = new DescribeRequest
        {
            ChecksumRevision = checksumRevision,
            Caller = SiteExchange.Describe(target.View, target.Now.WallMs),
        };
        return new SiteSurvey(await Task.WhenAll(sources.Keys.Select(ExchangeAsync)));

        async Task<SiteContact> ExchangeAsync(string site)
        {
            var contact = await ContactAsync(site, request, canceled);
            // A member that has started in the meantime makes this cluster look like another one.
            if (
                contact.State?.Callback?.OtherCluster is not null
                && !await HasInstanceAsync(target, request.Caller.Instance, canceled)
            )
                contact.State.Callback = null;
            if (
                await LearnAsync(target, contact, canceled) is { } command
                && await target.ProposeAsync(command, canceled) is not StoreError.None and var error
            )
                throw LinkWriter.Rejected(error);
            return contact;
        }
    }

    /// <summary>Repeats the survey until it meets a condition.</summary>
    public async Task SurveyUntilAsync(
        IChangeTarget target,
        Func<SiteSurvey, bool> condition,
        CancellationToken canceled
    )
    {
        while (true)
        {
            try
            {
                if (condition(await SurveyAsync(target, checksumRevision: 0, canceled)))
                    return;
            }
            catch (ReplicationException)
            {
                // This cluster has lost its leader, so the responses must be applied again.
            }
            await target.DelayAsync(RetryDelay, canceled);
        }
    }

    public void Dispose()
    {
        foreach (var source in sources.Values)
            source.Dispose();
    }

    static async Task<bool> HasInstanceAsync(IChangeTarget target, ulong instance, CancellationToken canceled) =>
        await target.ReadIndexAsync(canceled) == StoreError.None
        && target.View.Replication.Cluster?.Link.Instance == instance;

    async Task<ReplicationCommand?> LearnAsync(IChangeTarget target, SiteContact contact, CancellationToken canceled)
    {
        if (contact.State is { } state)
            return SiteExchange.Learn(target.View, state, target.NewEpoch);
        // This site may have been retired or its key replaced while it was down, which must not hide a promotion.
        return
            contact.IsRunning
            && target.View.Replication.Epochs is [var origin, ..]
            && await sources[contact.Site].TryReadEpochsAsync(origin.Id, canceled) is { } epochs
            ? SiteExchange.LearnPromotion(target.View.Replication, epochs, target.NewEpoch)
            : null;
    }

    async Task<SiteContact> ContactAsync(string site, DescribeRequest request, CancellationToken canceled)
    {
        try
        {
            var state = await sources[site].DescribeAsync(request, canceled);
            return state.Site == site
                ? new SiteContact(site, state, Problem: null)
                : Failed(ProblemReason.Failed, $"its URLs lead to site {state.Site}; correct --sites");
        }
        catch (ReplicationException failure)
        {
            return Failed(failure.Problem.Reason, failure.Message);
        }

        SiteContact Failed(ProblemReason reason, string message) =>
            new(site, State: null, Problems.Of(reason, $"site {site}: {message}"));
    }
}
