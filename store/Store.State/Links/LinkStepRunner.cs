using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Quotas;
using Store.State.Tenants;
using Kind = Store.Protocol.Replicated.LinkStep.KindOneofCase;

namespace Store.State.Links;

/// <summary>
/// Applies the link worker's steps. Each step is checked against the link as it is at that point in the log.
/// </summary>
sealed class LinkStepRunner(
    AuthTable auth,
    UsageTable usage,
    ReplicationTable table,
    TenantOperationRunner operations,
    LeaseReplicator leases,
    LinkBatchRunner batches,
    EpochRunner epochs
)
{
    /// <summary>Whether the data must be discarded before another entry is applied.</summary>
    public bool MustReset { get; private set; }

    public StoreError Step(LinkStep step, Command command, LogIndex index)
    {
        var link = table.View.Links.GetValueOrDefault(step.Tenant);
        var tenant = auth.View.Tenants.Find(step.Tenant);
        if (link is null || link.Link.Id != step.Link || step.Sequence != link.Sequence + 1 || !IsAllowed(step, link))
            return StoreError.LinkChanged;
        if (step.Tenant != 0 && (tenant?.State != TenantState.Receiving || table.View.Role != ClusterRole.Primary))
            return StoreError.LinkChanged;
        var error = step.KindCase switch
        {
            Kind.BeginCopy => BeginCopy(link, step.BeginCopy, index),
            Kind.Purge => operations.Write(
                new()
                {
                    Tenant = tenant!.Id,
                    Operation = tenant.Record.Operation.Id,
                    Purge = step.Purge,
                }
            ),
            Kind.Batch => batches.Apply(link, tenant, step.Batch, command),
            Kind.Fragment => batches.Apply(link, tenant, step.Fragment, command),
            Kind.Adopt => epochs.Adopt(link, step.Adopt),
            Kind.BeginFencing => Change(link, changed => changed.IsFencing = true),
            Kind.Promote => Promote(tenant, step.Promote.Epoch ?? new()),
            Kind.Fail => Change(link, changed =>
                (changed.Intent, changed.SwitchoverFailure) = (LinkIntent.CancelSwitchover, step.Fail.Problem)
            ),
            Kind.EndCancellation => EndCancellation(link, tenant, index),
            _ => StoreError.None,
        };
        if (error == StoreError.None && step.KindCase != Kind.Promote)
            Advance(step);
        return error;
    }

    static bool IsAllowed(LinkStep step, LinkState state)
    {
        var link = state.Link;
        var switching = link.Intent == LinkIntent.SwitchOver ? link.Attempt : 0;
        return step.KindCase switch
        {
            Kind.BeginCopy => link.Stage != LinkStage.Monitoring && step.BeginCopy.Epochs.Count > 0,
            Kind.Purge => state.Tenant != 0
                && (link.Stage == LinkStage.Copying || link.Intent == LinkIntent.CancelMove),
            Kind.Batch or Kind.Fragment => link.Stage != LinkStage.Monitoring,
            Kind.Adopt => state.Tenant == 0 && link.Stage != LinkStage.Copying,
            Kind.BeginFencing => switching != 0 && step.BeginFencing == switching,
            Kind.Promote => switching != 0
                && step.Promote.Attempt == switching
                && link is { IsFencing: true, Stage: LinkStage.Following },
            Kind.Fail => switching != 0 && step.Fail.Attempt == switching,
            Kind.EndCancellation => state.IsCanceling && step.EndCancellation == link.Attempt,
            _ => true,
        };
    }

    void Advance(LinkStep step)
    {
        if (!table.View.Links.TryGetValue(step.Tenant, out var link))
            return;
        var progress = step.Progress is null ? link.Progress : new(step.Progress) { Revision = link.Progress.Revision };
        table.Save(link with { Sequence = step.Sequence, Progress = progress });
    }

    StoreError Change(LinkState link, Action<Link> change)
    {
        table.Save(link.With(change));
        return StoreError.None;
    }

    StoreError BeginCopy(LinkState link, SourceInfo source, LogIndex index)
    {
        var copying = link.With(changed =>
            (changed.Stage, changed.Identity) = (LinkStage.Copying, Lineage.IdentityOf(source))
        );
        table.Save(copying with { Progress = new() });
        if (link.Tenant != 0)
            return StoreError.None;
        epochs.CopyFrom(source);
        table.Change(record =>
        {
            record.Gaps.Clear();
            record.Generation = index.Value;
        });
        MustReset = true;
        return StoreError.None;
    }

    StoreError Promote(Tenant? tenant, Epoch epoch)
    {
        if (tenant is null)
            epochs.Start(new(epoch) { Forced = false });
        else
            EndMove(tenant, failure: "");
        return StoreError.None;
    }

    StoreError EndCancellation(LinkState link, Tenant? tenant, LogIndex index)
    {
        if (tenant is null || link.Link.Intent == LinkIntent.CancelSwitchover)
            return Change(link, changed => (changed.Intent, changed.IsFencing) = (LinkIntent.Follow, false));
        if (link.Link.CreatedTenant)
        {
            table.Remove(tenant.Id);
            operations.Fence(tenant, new() { State = TenantState.Deleting }, index);
        }
        else if (usage[tenant.Id] is { Keys: 0, Leases: 0 })
            EndMove(tenant, failure: "the move was canceled");
        else
            return StoreError.LinkChanged;
        return StoreError.None;
    }

    void EndMove(Tenant tenant, string failure)
    {
        table.Remove(tenant.Id);
        operations.End(
            new()
            {
                Tenant = tenant.Id,
                Operation = tenant.Record.Operation.Id,
                Failure = failure,
            }
        );
        leases.Release(tenant.Id);
    }
}
