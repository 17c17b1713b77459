using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>
/// Compares the target of a move or a migration with its source. Every check runs before the target's data is changed.
/// </summary>
/// <param name="quotaBytes">The target cluster's quota, or 0 for none.</param>
public sealed class MovePlanner(StateView view, SourceInfo source, long quotaBytes)
{
    public LinkPlan Plan(LinkState link)
    {
        if (LinkLevels.CheckSource(view, source) is { } incompatible)
            return incompatible;
        var found = Lineage.IdentityOf(source);
        var known = link.Link.Identity ?? found;
        if (known.Origin != found.Origin || known.Tenant != found.Tenant)
            return Problems.Of(
                ProblemReason.OtherIdentity,
                "the source is not the cluster or the tenant that this move started with; correct its URLs, or cancel"
                    + " the move"
            );
        if (link.Link.Divergence is { } divergence)
            return divergence;
        // After a failover or a repair at the source, the copy may contain writes that the source has lost.
        if (link.Link.Stage == LinkStage.Copying || known.Epoch != found.Epoch)
            return Copy(link);
        return source.Revision >= link.Progress.Revision
            ? LinkAction.Follow
            : Problems.Of(
                ProblemReason.Diverged,
                $"the source lacks revision {link.Progress.Revision}, which has already been copied; check whether it"
                    + " has lost data"
            );
    }

    /// <summary>Plans a copy that replaces the target's data, unless the source does not fit.</summary>
    public LinkPlan Copy(LinkState link) =>
        view.Auth.Tenants.Find(link.Tenant) is { } tenant && CheckQuota(tenant, link.Link.CreatedTenant) is { } problem
            ? problem
            : LinkAction.Copy;

    /// <summary>Checks the source of a link that is about to be created or changed.</summary>
    /// <param name="tenant">The name of the tenant at the target.</param>
    public Problem? CheckSource(string tenant)
    {
        if (source.Incarnation != 0 && source.Incarnation == view.Cluster.Incarnation)
            return Problems.Of(
                ProblemReason.OtherIdentity,
                "the source is this cluster itself; specify the other cluster's URLs"
            );
        var existing = view.Auth.Tenants.Find(tenant);
        if (existing is not null && view.Replication.Links.TryGetValue(existing.Id, out var link))
            return Plan(link).Problem;
        if (
            source.Site.Length > 0
            && view.Replication is { Cluster: not null } own
            && Lineage.AreRelated(own.Epochs, source.Epochs)
        )
            return Problems.Of(
                ProblemReason.Failed,
                "the source is this cluster's primary or standby; move the tenant to an independent cluster"
            );
        if (source.IsTenantMoved)
            return Problems.Of(
                ProblemReason.SourceNotReady,
                "the tenant has already moved away from the source; move it from the cluster that serves it, or, if"
                    + " that cluster is lost and cannot return, run 'store tenant unfence' at the source first"
            );
        return LinkLevels.CheckSource(view, source)
            ?? CheckQuota(existing, existing is null or { State: Protocol.Tenants.TenantState.Moved });
    }

    Problem? CheckQuota(Tenant? tenant, bool isMirror)
    {
        var sourceLimits = source.Tenant?.Tenants.FirstOrDefault()?.Limits;
        var defaults = view.Auth.Tenants.Catalog.Settings?.DefaultLimits;
        var limit = EffectiveLimits.Of(isMirror ? sourceLimits : tenant?.Record.Limits, defaults).QuotaBytes;
        // A tenant may exceed its quota slightly, which must not prevent a move that keeps the quota.
        if (source.Bytes > limit && limit != sourceLimits?.QuotaBytes)
            return Problems.Of(
                ProblemReason.InsufficientQuota,
                $"the source has {Problems.MiB(source.Bytes)}, but the tenant's quota at the target is"
                    + $" {Problems.MiB(limit)}; raise it with 'store tenant update'"
            );
        var free = quotaBytes - view.LiveBytes + (tenant is null ? 0 : view.UsageOf(tenant.Id).Bytes);
        return quotaBytes > 0 && source.Bytes > free ? Problems.OverQuota(source.Bytes, Math.Max(0, free)) : null;
    }
}
