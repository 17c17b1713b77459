using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;
using Store.State.Tenants;
using Store.State.Writes;
using Kind = Store.Protocol.Replicated.ReplicationCommand.KindOneofCase;

namespace Store.State.Links;

/// <summary>
/// Applies the commands for replication between clusters. This part creates links and records what users request. The
/// leader's follower then does the work in steps. See docs/design/replication.md.
/// </summary>
sealed partial class ReplicationRunner
{
    readonly MvccStore store;
    readonly AuthTable auth;
    readonly UsageTable usage;
    readonly ClusterTable cluster;
    readonly ReplicationTable table;
    readonly TenantOperationRunner operations;
    readonly TenantDefinitions definitions;
    readonly ClusterReplicator standby;
    readonly TenantReplicator receiver;
    readonly FenceRunner fences;

    public ReplicationRunner(
        StateTables tables,
        KeyValueWriter writer,
        TenantCommands tenants,
        CompactionRunner compactions,
        Quota quota
    )
    {
        (store, var leases, cluster, auth, usage, table) = tables;
        var skipper = new RevisionSkipper(store, auth, table);
        (operations, definitions) = (tenants.Operations, new(auth, tenants.Definitions));
        Leases = new(leases, usage, auth, table);
        standby = new(store, writer, auth, usage, leases, Leases, compactions, skipper);
        receiver = new(store, writer, leases, Leases, definitions, quota, skipper);
        fences = new(store, auth, cluster, table, Release);
    }

    public LeaseReplicator Leases { get; }

    /// <summary>The leases that the last command released from their hold.</summary>
    public IReadOnlyList<LeaseInfo>? Released { get; private set; }

    /// <summary>Whether the data must be discarded before another entry is applied.</summary>
    public bool MustReset { get; private set; }

    /// <summary>Applies a command. The response is a <see cref="FenceResponse"/>, which has only a header.</summary>
    public StoreError Run(Command command, LogIndex index, out IMessage? response)
    {
        Released = null;
        var replication = command.Replication;
        var error = replication.KindCase switch
        {
            Kind.Create when replication.Create.Tenant.Length > 0 => CreateForTenant(replication.Create, index),
            Kind.Create => CreateForCluster(replication.Create),
            Kind.Request => Request(replication.Request, index),
            Kind.Step => Step(replication.Step, command, index),
            Kind.Fence => fences.Fence(replication.Fence, index),
            Kind.Unfence => fences.Unfence(replication.Unfence),
            Kind.FailOver => FailOver(replication.FailOver, index),
            _ => StoreError.UnknownMethod,
        };
        response = new FenceResponse { Header = Responses.Header(store.Reader.Current) };
        return error;
    }

    /// <summary>
    /// Returns whether a cluster has nothing that becoming a standby could destroy, apart from users.
    /// </summary>
    public static bool IsEmpty(long revision, AuthView auth, ReplicationView replication) =>
        revision == Revision.Initial.Value && auth.Tenants.All.IsEmpty && replication.Record.Epochs.Count == 0;

    StoreError CreateForCluster(CreateLink create)
    {
        // An empty primary must not become the standby of its own standby, which would leave no primary.
        var isOwnStandby = create.Identity?.Origin == cluster.View.Incarnation;
        var becomesStandby = IsEmpty(store.Revision, auth.View, table.View) && !isOwnStandby;
        var stage = becomesStandby ? LinkStage.Copying : LinkStage.Monitoring;
        var link = table.View.Cluster ?? new(0, new() { Id = create.Id, Stage = stage }, 0, new());
        return SetSource(link, create.Source);
    }

    /// <summary>Forgets the last contact, so that the status cannot be mistaken for that of the new source.</summary>
    StoreError SetSource(LinkState link, Source? source)
    {
        if (!table.View.Links.ContainsKey(link.Tenant) || !Equals(source, link.Link.Source))
            table.Save(
                link.With(changed => changed.Source = source) with
                {
                    Sequence = link.Sequence + 1,
                    Progress = new(link.Progress) { SourceRevision = 0, Problem = null },
                }
            );
        return StoreError.None;
    }

    StoreError CreateForTenant(CreateLink create, LogIndex index)
    {
        if (table.View.WriteError is not StoreError.None and var notPrimary)
            return notPrimary;
        var tenant = auth.View.Tenants.Find(create.Tenant);
        if (tenant is not null && table.View.Links.TryGetValue(tenant.Id, out var existing))
            return SetSource(existing, create.Source);
        var error = tenant is null ? CreateTenant(create) : CheckReceiver(tenant, create.Definition);
        if (error != StoreError.None)
            return error;
        var isMirror = tenant is null || tenant.State == TenantState.Moved;
        if (tenant is { State: TenantState.Moved })
            fences.ForgetMove(tenant);
        tenant = operations.Fence(
            auth.View.Tenants.Find(create.Tenant)!,
            new() { State = TenantState.Receiving },
            index
        );
        if (create.Definition is { } definition)
            definitions.Update(tenant, definition, isMirror);
        var created = new Link
        {
            Id = create.Id,
            Source = create.Source,
            Stage = LinkStage.Copying,
            Identity = create.Identity,
            CreatedTenant = isMirror,
        };
        table.Save(new(tenant.Id, created, 0, new()));
        return StoreError.None;
    }

    StoreError CreateTenant(CreateLink create) =>
        auth.View.Enabled
            ? definitions.Create(create.Tenant, create.Definition, create.Seed)
            : StoreError.TenantsRequireAuth;

    StoreError CheckReceiver(Tenant tenant, AuthState? definition) =>
        MoveRules.CheckReceiver(auth.View, tenant, usage[tenant.Id], definition);

    StoreError Request(LinkRequest request, LogIndex index)
    {
        var tenant = auth.View.Tenants.Find(request.Tenant);
        if (request.Tenant.Length > 0 && (tenant is null || table.View.Role != ClusterRole.Primary))
            return tenant is null ? StoreError.TenantNotFound : table.View.WriteError;
        if (tenant is { State: TenantState.Moved } && request.Promote is { Force: true })
        {
            fences.ForgetMove(tenant);
            fences.UnfenceTenant(tenant);
            return StoreError.None;
        }
        if (!table.View.Links.TryGetValue(tenant?.Id ?? 0, out var link))
            return StoreError.LinkNotFound;
        return request.KindCase switch
        {
            LinkRequest.KindOneofCase.Promote => RequestSwitchover(link, index),
            LinkRequest.KindOneofCase.Cancel => Cancel(link, request.Cancel),
            LinkRequest.KindOneofCase.Rejoin when tenant is null => Rejoin(link, request.Rejoin),
            _ => StoreError.UnknownMethod,
        };
    }

    StoreError RequestSwitchover(LinkState link, LogIndex index)
    {
        if (link.Link.Stage == LinkStage.Monitoring)
            return table.View.WriteError;
        if (link.IsCanceling)
            return StoreError.LinkBusy;
        if (link.Link.Intent == LinkIntent.Follow)
            table.Save(
                link.With(changed =>
                    (changed.Intent, changed.Attempt, changed.SwitchoverFailure) = (
                        LinkIntent.SwitchOver,
                        index.Value,
                        null
                    )
                )
            );
        return StoreError.None;
    }

    StoreError Cancel(LinkState link, CancelRequest cancel)
    {
        if (cancel.Remove && link.Tenant == 0)
        {
            var hasCopied = link.Link.Stage != LinkStage.Monitoring && !IsEmpty(store.Revision, auth.View, table.View);
            if (hasCopied)
                return StoreError.LinkBusy;
            table.Remove(0);
            return StoreError.None;
        }
        var intent =
            cancel.Remove ? LinkIntent.CancelMove
            : link.Link.Intent == LinkIntent.SwitchOver ? LinkIntent.CancelSwitchover
            : link.Link.Intent;
        table.Save(
            link.With(changed => (changed.Intent, changed.IsFencing) = (intent, changed.IsFencing && !cancel.Force))
        );
        return StoreError.None;
    }

    /// <summary>The data stays until the follower has checked the source and begins to copy it.</summary>
    StoreError Rejoin(LinkState link, RejoinRequest rejoin)
    {
        if (link.Link.Stage == LinkStage.Copying && table.View.Record.Epochs.Count == 0)
            return StoreError.None;
        // The revision of a healthy standby advances constantly, but only with data that its source also has.
        var isHealthy = link is { Link.Stage: LinkStage.Following, Progress.Problem: null };
        if ((rejoin.Revision != store.Revision && !isHealthy) || link.Link.Intent != LinkIntent.Follow)
            return StoreError.LinkChanged;
        // The cluster may have been promoted since the request was checked, and its source may be its standby by now.
        if (table.View.Role == ClusterRole.Primary && link.Progress.Problem?.Reason != ProblemReason.Diverged)
            return StoreError.LinkChanged;
        table.Change(record => record.Epochs.Clear());
        var copying = link.With(changed => (changed.Stage, changed.WasPromoted) = (LinkStage.Copying, false));
        table.Save(copying with { Sequence = link.Sequence + 1, Progress = new() });
        return StoreError.None;
    }

    StoreError FailOver(Epoch epoch, LogIndex index)
    {
        if (table.View.Role == ClusterRole.Primary || table.View.IsCopying)
            return table.View.WriteError;
        var sourceRevision = table.View.Cluster?.Progress.SourceRevision ?? 0;
        StartEpoch(new(epoch) { Forced = true });
        standby.FailOver(sourceRevision, index);
        return StoreError.None;
    }

    void StartEpoch(Epoch epoch)
    {
        var (link, earlier) = (table.View.Cluster, EpochsToContinue());
        SetEpochs([
            .. earlier,
            new(epoch)
            {
                Number = (ulong)earlier.Count,
                StartRevision = store.Revision,
                StartRevisionTimeMs = link?.Progress.RevisionTimeMs ?? 0,
            },
        ]);
        if (link is not null)
        {
            var promoted = new Link
            {
                Id = link.Link.Id,
                Source = link.Link.Source,
                WasPromoted = true,
            };
            table.Save(new(0, promoted, link.Sequence + 1, new()));
            table.TakeFragments(0);
        }
        Release(0);
    }

    /// <summary>
    /// A cluster that has switched over but not yet followed its successor continues the successor's epochs, so that
    /// the successor accepts this promotion when it returns.
    /// </summary>
    IReadOnlyList<Epoch> EpochsToContinue()
    {
        var own = Lineage.Of(table.View, cluster.View);
        return
            table.View.Record.Fence?.SupersededBy is { Count: > 0 } newer
            && Lineage.Fork(own, newer) >= store.Revision
            && !newer.Skip(own.Count).Any(each => each.Forced)
            ? newer
            : own;
    }

    void SetEpochs(IReadOnlyList<Epoch> epochs) =>
        table.Change(record =>
        {
            record.Epochs.Clear();
            record.Epochs.Add(epochs);
            record.Fence = null;
        });

    void Release(uint tenant) => Released = Leases.Release(tenant);
}
