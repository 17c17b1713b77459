using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Serves the link of a shadow, which is a standby whose source is etcd.</summary>
/// <param name="connect">Opens one member of etcd for one session.</param>
/// <param name="findBackedUpRevision">Returns the latest revision in the backups, or 0 if it is unknown.</param>
/// <param name="verificationIntervalMs">
/// The pause between comparisons. Each reads all keys, because etcd loads them even to return only the changed ones.
/// </param>
public sealed class ShadowWorker(
    Func<Link, CancellationToken, Task<IChangeSource>> connect,
    Func<CancellationToken, Task<long>> findBackedUpRevision,
    long verificationIntervalMs,
    IChangeTarget target
) : LinkWorker(target, tenant: 0)
{
    const long MemberIntervalMs = 5_000;
    const long VerificationRetryMs = 60_000;

    /// <summary>
    /// A copy can fail repeatedly, for example if etcd compacts faster than it is copied. The pause after each attempt
    /// is this multiple of its duration, so that etcd does not send snapshots continuously.
    /// </summary>
    const int CopyPauseFactor = 3;

    readonly Verifier verifier = new(target, verificationIntervalMs, fullIntervalMs: 0);
    long copyDueMs = long.MinValue;
    long membersDueMs = long.MinValue;

    private protected override async Task UnfenceAsync(
        LinkState link,
        UnfenceRequest request,
        CancellationToken canceled
    )
    {
        using var etcd = await connect(link.Link, canceled);
        await etcd.UnfenceAsync(request, canceled);
    }

    private protected override async Task<LinkPlan?> ReplicateAsync(
        LinkState link,
        LinkWriter writer,
        CancellationToken canceled
    )
    {
        using var etcd = await connect(link.Link, canceled);
        var (revision, checksum) = ChangeReader.LatestChecksum(Target.View);
        var info = await etcd.DescribeAsync(new() { ChecksumRevision = revision }, canceled);
        var planner = new ShadowPlanner(Target.View, info, checksum, Target.Capacity);
        var plan = planner.Plan(isBackedUp: planner.NeedsBackup && await findBackedUpRevision(canceled) == revision);
        if (plan.Action is LinkAction.Follow or LinkAction.VerifyAndFollow)
        {
            await FollowAsync(etcd, info, writer, plan.Action, canceled);
            return plan;
        }
        await FailSwitchoverAsync(writer, plan.Problem ?? link.Link.Divergence);
        await writer.ReportAsync(new(writer.Current.Progress) { Problem = plan.Problem ?? planner.CopyReason });
        if (plan.Action == LinkAction.Wait || Target.Now.MonotonicMs < copyDueMs)
            return new LinkPlan(LinkAction.Wait);
        info.Epochs.Clear();
        info.Epochs.Add(planner.EpochsAfterCopy(Target.NewEpoch()));
        await CopyAsync(new ChangeStream(etcd, Target, writer, info, canceled), plan.Action);
        return plan;
    }

    async Task CopyAsync(ChangeStream stream, LinkAction action)
    {
        var startedMs = Target.Now.MonotonicMs;
        try
        {
            await stream.CopyAsync(isStaged: action == LinkAction.Stage);
        }
        finally
        {
            var endedMs = Target.Now.MonotonicMs;
            copyDueMs = endedMs + CopyPauseFactor * (endedMs - startedMs);
        }
    }

    async Task FollowAsync(
        IChangeSource etcd,
        SourceInfo info,
        LinkWriter writer,
        LinkAction action,
        CancellationToken canceled
    )
    {
        var delayMs = VerificationDelayMs(writer.Current.Link);
        using var comparisons = verifier.Start(etcd, Lineage.IdentityOf(info), writer, delayMs, canceled);
        if (action == LinkAction.VerifyAndFollow)
            await comparisons.CompareNowAsync();
        await new ChangeStream(etcd, Target, writer, info, canceled).FollowAsync(afterPull: async () =>
        {
            await comparisons.ContinueAsync();
            if (Target.Now.MonotonicMs >= membersDueMs)
                await RecordMembersAsync(etcd, writer, canceled);
        });
    }

    /// <summary>Neither a restart nor a series of failed sessions must make etcd send all keys continuously.</summary>
    long VerificationDelayMs(Link link)
    {
        var scheduledMs = link.Verification?.TimeMs + verificationIntervalMs - Target.Now.WallMs;
        var retryMs = verifier.StartedMs + VerificationRetryMs - Target.Now.MonotonicMs;
        return Math.Clamp(Math.Max(scheduledMs ?? 0, retryMs ?? 0), 0, verificationIntervalMs);
    }

    /// <summary>The configured URLs are no longer sufficient once their members have been replaced.</summary>
    async Task RecordMembersAsync(IChangeSource etcd, LinkWriter writer, CancellationToken canceled)
    {
        membersDueMs = Target.Now.MonotonicMs + MemberIntervalMs;
        var urls = await etcd.MemberUrlsAsync(canceled);
        if (!urls.SequenceEqual(writer.Current.Link.MemberUrls))
            await writer.StepAsync(new() { MemberUrls = new() { Urls = { urls } } });
    }
}
