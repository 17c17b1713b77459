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
    CopyRunner copies,
    EpochRunner epochs
)
{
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
            Kind.BeginCopy when tenant is null => copies.Begin(link, step.BeginCopy, index),
            Kind.BeginCopy => Save(link.Emptied(Lineage.IdentityOf(step.BeginCopy.Source))),
            Kind.Purge => operations.Write(
                new()
                {
                    Tenant = tenant!.Id,
                    Operation = tenant.Record.Operation.Id,
                    Purge = step.Purge,
                }
            ),
            Kind.Batch => batches.Apply(link, tenant, step.Batch, command, index),
            Kind.Fragment => batches.Apply(link, tenant, step.Fragment, command, index),
            Kind.Install => batches.Install(link, command),
            Kind.AbandonCopy => copies.Abandon(link),
            Kind.Diverge => Save(link.Diverged(step.Diverge)),
            Kind.Verify => Change(link, changed => changed.Verification = step.Verify),
            Kind.MemberUrls => Change(link, changed => SetMembers(changed, step.MemberUrls)),
            Kind.EndWait => epochs.Fork(step.EndWait, index),
            Kind.Adopt => epochs.Adopt(link, step.Adopt),
            Kind.BeginFencing => Change(link, changed => changed.IsFencing = true),
            Kind.Promote => Promote(link, tenant, step.Promote.Epoch ?? new()),
            Kind.Fail => Fail(link, step.Fail.Problem),
            Kind.EndCancellation => EndCancellation(link, tenant, index),
            _ => StoreError.None,
        };
        if (error == StoreError.None && step.KindCase != Kind.Promote)
            Advance(step);
        return error;
    }

    bool IsAllowed(LinkStep step, LinkState state)
    {
        var link = state.Link;
        var switching = link.Intent == LinkIntent.SwitchOver ? link.Attempt : 0;
        return step.KindCase switch
        {
            Kind.BeginCopy => step.BeginCopy.Source?.Epochs.Count > 0
                && (state.Tenant != 0 || CanCopy(step.BeginCopy, state)),
            Kind.Purge => state.Tenant != 0
                && (link.Stage == LinkStage.Copying || link.Intent == LinkIntent.CancelMove),
            Kind.Batch or Kind.Fragment => state.IsStaging
                || (link is { Stage: not LinkStage.Monitoring, Divergence: null } && !state.IsInstalling),
            Kind.Install => state.IsInstalling,
            Kind.AbandonCopy => state.IsStaging,
            Kind.Diverge => !table.View.OwnsEpoch,
            Kind.EndWait => table.View.Role == ClusterRole.Waiting,
            Kind.Adopt => step.Adopt.Epochs.Count > 0 && link is { Stage: not LinkStage.Copying, Divergence: null },
            Kind.BeginFencing => switching != 0 && step.BeginFencing == switching,
            Kind.Promote => switching != 0
                && step.Promote.Attempt == switching
                && link is { IsFencing: true, Stage: LinkStage.Following, Divergence: null },
            Kind.Fail => switching != 0 && step.Fail.Attempt == switching,
            Kind.EndCancellation => state.IsCanceling && step.EndCancellation == link.Attempt,
            _ => true,
        };
    }

    /// <summary>A site never gives up diverged data, or its only complete data, without consent.</summary>
    bool CanCopy(ClusterCopy copy, LinkState state)
    {
        var link = state.Link;
        if (table.View.OwnsEpoch || link.Copy is { IsStaged: true })
            return false;
        if (!state.IsPermanent || link.Stage == LinkStage.Copying)
            return !copy.IsStaged;
        return link.Intent == LinkIntent.Follow
            && (
                link.Consent is { } consent
                    ? copy.IsStaged || consent.InPlace
                    : copy.IsStaged && link.Divergence is null
            );
    }

    void Advance(LinkStep step)
    {
        if (!table.View.Links.TryGetValue(step.Tenant, out var link))
            return;
        var progress = step.Progress is null ? link.Progress : new(step.Progress) { Revision = link.Progress.Revision };
        table.Save(link with { Sequence = step.Sequence, Progress = progress });
    }

    static void SetMembers(Link link, UrlList members)
    {
        link.MemberUrls.Clear();
        link.MemberUrls.Add(members.Urls);
    }

    StoreError Change(LinkState link, Action<Link> change) => Save(link.With(change));

    StoreError Save(LinkState link)
    {
        table.Save(link);
        return StoreError.None;
    }

    StoreError Fail(LinkState link, Problem? problem)
    {
        if (problem?.Reason == ProblemReason.HashMismatch)
            link = link.Diverged(problem);
        return Save(
            link with
            {
                Link = new Link(link.Link) { Intent = LinkIntent.CancelSwitchover, SwitchoverFailure = problem },
            }
        );
    }

    StoreError Promote(LinkState link, Tenant? tenant, Epoch epoch)
    {
        if (tenant is null)
            epochs.SwitchOver(link, epoch);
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

    public void EndMove(Tenant tenant, string failure)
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
