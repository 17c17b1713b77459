using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>What the link worker does after it has contacted its source.</summary>
public enum LinkAction
{
    /// <summary>Changes nothing, and contacts the source again later.</summary>
    Wait,
    Copy,
    Follow,

    /// <summary>Takes over the source's later epochs.</summary>
    Adopt,

    /// <summary>Fences this cluster, because the source has been promoted.</summary>
    StepDown,

    /// <summary>Fences the source, which does not know yet that this cluster has been promoted.</summary>
    Supersede,
}

public readonly record struct LinkPlan(LinkAction Action, Problem? Problem = null)
{
    public static implicit operator LinkPlan(LinkAction action) => new(action);

    public static implicit operator LinkPlan(Problem problem) => new(LinkAction.Wait, problem);
}

/// <summary>Compares a target with its source. Every check runs before the target's data is changed.</summary>
/// <param name="quotaBytes">The target cluster's quota, or 0 for none.</param>
public sealed class LinkPlanner(StateView view, SourceInfo source, long quotaBytes)
{
    readonly IReadOnlyList<Epoch> own = Lineage.Of(view);

    LineageRelation Relation => Lineage.Compare(own, source.Epochs);

    /// <summary>
    /// Whether the source serves as the primary of an epoch that this cluster lacks. It would not step down for this
    /// cluster, so a failover would leave two primaries.
    /// </summary>
    public bool HasCompetingPrimary =>
        source.Role == ClusterRole.Primary && Relation is LineageRelation.Newer or LineageRelation.Conflicting;

    bool IsSelf => source.Incarnation != 0 && source.Incarnation == view.Cluster.Incarnation;

    /// <param name="checksum">The checksum of the target's latest revision, if it has one.</param>
    public LinkPlan Plan(LinkState link, uint? checksum = null) =>
        link.Tenant != 0
            ? PlanMove(link)
            : (link.Link.Stage, Relation) switch
            {
                _ when IsSelf => Self(),
                (LinkStage.Copying, _) when own.Count == 0 => Copy(link),
                (_, LineageRelation.Unrelated) => OtherIdentityProblem(),
                (LinkStage.Monitoring, LineageRelation.Older)
                    when source is { Role: not ClusterRole.Standby, IsSuperseded: false } => LinkAction.Supersede,
                (LinkStage.Monitoring, LineageRelation.Older or LineageRelation.Same) => LinkAction.Wait,
                (LinkStage.Monitoring, LineageRelation.Newer) when !view.Replication.IsSuperseded =>
                    LinkAction.StepDown,
                (_, LineageRelation.Older) => Outdated(),
                (LinkStage.Copying, _) => Copy(link),
                (_, LineageRelation.Newer) when Lineage.Fork(own, source.Epochs) >= view.Revision.Value =>
                    LinkAction.Adopt,
                (_, LineageRelation.Same) => PlanSameEpoch(checksum),
                _ => Diverged(),
            };

    /// <summary>Plans a copy that replaces the target's data, unless the source does not fit.</summary>
    public LinkPlan Copy(LinkState link) =>
        CheckQuota(view.Auth.Tenants.Find(link.Tenant), link.Tenant != 0, link.Link.CreatedTenant) is { } problem
            ? problem
            : LinkAction.Copy;

    /// <summary>
    /// Checks the source of a link that is about to be created or changed. Divergence is not a reason to reject it,
    /// because a former primary needs the link to list its lost writes and to rejoin.
    /// </summary>
    /// <param name="tenant">The name of the tenant at the target, or empty for the whole cluster.</param>
    public Problem? CheckSource(string tenant)
    {
        if (IsSelf)
            return Self();
        var existing = view.Auth.Tenants.Find(tenant);
        if (tenant.Length == 0)
            return MoveRules.IsEmpty(view) || own.Count == 0 ? CheckQuota(null, isMove: false, isMirror: false)
                : Relation == LineageRelation.Unrelated ? OtherIdentityProblem()
                : null;
        if (existing is not null && view.Replication.Links.TryGetValue(existing.Id, out var link))
            return PlanMove(link).Problem;
        return Relation != LineageRelation.Unrelated
            ? ProblemOf(
                ProblemReason.Failed,
                "the source is this cluster's primary or standby; move the tenant to an independent cluster"
            )
            : CheckQuota(existing, isMove: true, existing is null or { State: Protocol.Tenants.TenantState.Moved });
    }

    /// <summary>Checks that a standby could accept writes after a switchover.</summary>
    public static Problem? CheckPromotion(StateView view, long quotaBytes) =>
        quotaBytes > 0 && view.LiveBytes > quotaBytes ? TooLarge(view.LiveBytes, quotaBytes) : null;

    public static Problem ProblemOf(ProblemReason reason, string message) =>
        new() { Reason = reason, Message = message };

    LinkPlan PlanMove(LinkState link)
    {
        var known = link.Link.Identity ?? new();
        var found = Lineage.IdentityOf(source);
        if (known.Origin != found.Origin || known.Tenant != found.Tenant)
            return ProblemOf(
                ProblemReason.OtherIdentity,
                "the source is not the cluster or the tenant that this move started with; correct its URLs, or cancel"
                    + " the move"
            );
        // After a failover at the source, the copy may contain writes that the source has lost.
        return link.Link.Stage == LinkStage.Copying || known.Epoch != found.Epoch ? Copy(link) : LinkAction.Follow;
    }

    LinkPlan PlanSameEpoch(uint? checksum)
    {
        var isBehind = source.Revision < view.Revision.Value;
        if (isBehind && source.Role == ClusterRole.Standby)
            return Outdated();
        return isBehind || (checksum is not null && source.HasChecksum && checksum != source.Checksum)
            ? ProblemOf(
                ProblemReason.Diverged,
                $"the source lacks this cluster's revision {view.Revision}, for example because it was recovered after"
                    + " losing its quorum; promote this cluster, or run 'store standby rejoin' to discard its data"
            )
            : LinkAction.Follow;
    }

    Problem? CheckQuota(Tenant? tenant, bool isMove, bool isMirror)
    {
        if (!isMove)
            return quotaBytes > 0 && source.Bytes > quotaBytes ? TooLarge(source.Bytes, quotaBytes) : null;
        var sourceLimits = source.Tenant?.Tenants.FirstOrDefault()?.Limits;
        var defaults = view.Auth.Tenants.Catalog.Settings?.DefaultLimits;
        var limit = EffectiveLimits.Of(isMirror ? sourceLimits : tenant?.Record.Limits, defaults).QuotaBytes;
        // A tenant may exceed its quota slightly, which must not prevent a move that keeps the quota.
        if (source.Bytes > limit && limit != sourceLimits?.QuotaBytes)
            return ProblemOf(
                ProblemReason.InsufficientQuota,
                $"the source has {MiB(source.Bytes)}, but the tenant's quota at the target is {MiB(limit)}; raise it"
                    + " with 'store tenant update'"
            );
        var free = quotaBytes - view.LiveBytes + (tenant is null ? 0 : view.UsageOf(tenant.Id).Bytes);
        return quotaBytes > 0 && source.Bytes > free ? TooLarge(source.Bytes, Math.Max(0, free)) : null;
    }

    static Problem TooLarge(long bytes, long available) =>
        ProblemOf(
            ProblemReason.InsufficientQuota,
            $"the source has {MiB(bytes)}, but the target has room for only {MiB(available)}; raise the target's"
                + " --quota-backend-bytes"
        );

    Problem OtherIdentityProblem() =>
        ProblemOf(
            ProblemReason.OtherIdentity,
            $"this cluster has data with the identity {(own.Count > 0 ? own[0].Id : 0):x16}, but the source has"
                + $" {source.Epochs[0].Id:x16}; correct the source, or start the standby with empty data directories"
        );

    static Problem Self() =>
        ProblemOf(ProblemReason.OtherIdentity, "the source is this cluster itself; specify the other cluster's URLs");

    static Problem Outdated() =>
        ProblemOf(ProblemReason.SourceNotReady, "the source is behind this cluster; specify the current primary");

    Problem Diverged()
    {
        var fork = Math.Min(Lineage.Fork(own, source.Epochs), view.Revision.Value);
        var message =
            Relation == LineageRelation.Conflicting
                ? $"both clusters were promoted after revision {fork}; choose the one to keep, and on the other run"
                    + " 'store standby lost-writes' and then 'store standby rejoin'"
                : $"the source was promoted at revision {fork}, and lacks this cluster's later writes; list them with"
                    + " 'store standby lost-writes', and then discard them with 'store standby rejoin'";
        return new(ProblemOf(ProblemReason.Diverged, message)) { CommonRevision = fork };
    }

    static string MiB(long bytes) => FormattableString.Invariant($"{bytes / (double)(1 << 20):0.0} MiB");
}
