using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Kind = Store.Protocol.Replicated.LinkStep.KindOneofCase;

namespace Store.State.Links;

/// <content>
/// Applies the follower's steps. Each step is checked against the link as it is at that point in the log.
/// </content>
sealed partial class ReplicationRunner
{
    StoreError Step(LinkStep step, Command command, LogIndex index)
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
            Kind.Batch => Apply(link, tenant, step.Batch, command),
            Kind.Fragment => Apply(link, tenant, step.Fragment, command),
            Kind.Adopt => Adopt(link, step.Adopt),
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
        SetEpochs(source.Epochs);
        table.Change(record =>
        {
            record.Gaps.Clear();
            record.Generation = index.Value;
        });
        RemoveTenantLinks();
        MustReset = true;
        return StoreError.None;
    }

    StoreError Adopt(LinkState link, SourceInfo source)
    {
        var epochs = Lineage.Of(table.View, cluster.View);
        if (
            table.View.Role == ClusterRole.Primary
            || Lineage.Compare(epochs, source.Epochs) != Kinship.Newer
            || Lineage.Fork(epochs, source.Epochs) < store.Revision
        )
            return StoreError.LinkChanged;
        SetEpochs(source.Epochs);
        RemoveTenantLinks();
        var following = link.With(changed => (changed.Stage, changed.WasPromoted) = (LinkStage.Following, false));
        // The source was promoted by force instead of waiting for this cluster, which must not take over after all.
        if (link.Link is { Intent: LinkIntent.SwitchOver, IsFencing: true })
            following = following.With(changed =>
                (changed.Intent, changed.SwitchoverFailure) = (LinkIntent.CancelSwitchover, Overtaken())
            );
        var progress = new LinkProgress(link.Progress)
        {
            Revision = store.Revision,
            SourceRevision = source.Revision,
            Problem = null,
        };
        if (link.Link.Stage == LinkStage.Monitoring)
        {
            var next = source.Epochs[epochs.Count];
            (progress.RevisionTimeMs, progress.SyncedTimeMs) = (next.StartRevisionTimeMs, next.PromotedTimeMs);
        }
        table.Save(following with { Progress = progress });
        return StoreError.None;
    }

    static Problem Overtaken() =>
        LinkPlanner.ProblemOf(
            ProblemReason.SourceNotReady,
            "another promotion completed during the switchover; promote this cluster again if it should be the primary"
        );

    /// <summary>A standby's tenants follow its source. Their moves must be started again at the new primary.</summary>
    void RemoveTenantLinks()
    {
        foreach (var tenant in table.View.Links.Keys.Where(tenant => tenant != 0))
            table.Remove(tenant);
    }

    StoreError Apply(LinkState link, Tenant? tenant, BatchFragment fragment, Command command)
    {
        if (cluster.View.IsDiskFull)
            return StoreError.NoSpace;
        if (!table.TryAddFragment(link.Tenant, fragment))
            return StoreError.InvalidBatch;
        try
        {
            return fragment.IsLast
                ? Apply(link, tenant, ChangeBatch.Parser.ParseFrom(table.TakeFragments(link.Tenant)), command)
                : StoreError.None;
        }
        catch (InvalidProtocolBufferException)
        {
            return StoreError.InvalidBatch;
        }
    }

    StoreError Apply(LinkState link, Tenant? tenant, ChangeBatch batch, Command command)
    {
        if (TryRead(batch) is not { } changes)
            return StoreError.InvalidBatch;
        if (cluster.View.IsDiskFull && changes.Count > 0)
            return StoreError.NoSpace;
        var isCopying = link.Link.Stage == LinkStage.Copying;
        var error = tenant is null
            ? standby.Apply(batch, changes, isCopying, command.RetainHistory)
            : receiver.Apply(batch, changes, link, tenant, command.QuotaBytes);
        var revision = tenant is null && !isCopying ? store.Revision : batch.Revision;
        if (error != StoreError.None || revision == 0)
            return error;
        link = isCopying ? link.With(changed => changed.Stage = LinkStage.Following) : link;
        table.Save(link with { Progress = new(link.Progress) { Revision = revision } });
        return StoreError.None;
    }

    static List<ReplicatedChange>? TryRead(ChangeBatch batch)
    {
        try
        {
            return batch.Revision is >= 0 and <= Revision.MaxValue && LeaseReplicator.AreValid(batch)
                ? ChangeCodec.Read(batch.Changes)
                : null;
        }
        catch (BackendFormatException)
        {
            return null;
        }
    }

    StoreError Promote(Tenant? tenant, Epoch epoch)
    {
        if (tenant is null)
            StartEpoch(new(epoch) { Forced = false });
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
        Release(tenant.Id);
    }
}
