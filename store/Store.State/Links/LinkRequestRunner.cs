using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Tenants;

namespace Store.State.Links;

/// <summary>
/// Creates links and records what users request of them. The leader's link worker then does the work in steps, which
/// <see cref="LinkStepRunner"/> applies. See docs/design/replication.md.
/// </summary>
sealed class LinkRequestRunner(
    MvccStore store,
    AuthTable auth,
    UsageTable usage,
    ClusterTable cluster,
    ReplicationTable table,
    TenantOperationRunner operations,
    TenantDefinitions definitions,
    FenceRunner fences
)
{
    StoreError WriteError => KeyspaceState.OfCluster(table.View).Writes;

    bool IsEmpty => MoveRules.IsEmpty(store.Revision, auth.View, table.View);

    /// <summary>Creates a link, or changes the source of an existing one.</summary>
    public StoreError Create(CreateLink create, LogIndex index) =>
        create.Tenant.Length > 0 ? CreateForTenant(create, index) : CreateForCluster(create);

    StoreError CreateForCluster(CreateLink create)
    {
        // An empty primary must not become the standby of its own standby, which would leave no primary.
        var isOwnStandby = create.Identity?.Origin == cluster.View.Incarnation;
        var becomesStandby = IsEmpty && !isOwnStandby;
        var stage = becomesStandby ? LinkStage.Copying : LinkStage.Monitoring;
        var link = table.View.Cluster ?? LinkState.New(tenant: 0, new Link { Id = create.Id, Stage = stage });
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
        if (WriteError is not StoreError.None and var notPrimary)
            return notPrimary;
        var tenant = auth.View.Tenants.Find(create.Tenant);
        if (tenant is not null && table.View.Links.TryGetValue(tenant.Id, out var existing))
            return SetSource(existing, create.Source);
        var error = auth.View.Tenants.CheckSourceRevision(create.SourceRevision, store.Revision);
        if (error == StoreError.None)
            error = tenant is null ? CreateTenant(create) : CheckReceiver(tenant, create.Definition);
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
        table.Save(LinkState.New(tenant.Id, created));
        return StoreError.None;
    }

    StoreError CreateTenant(CreateLink create) =>
        auth.View.Enabled
            ? definitions.Create(create.Tenant, create.Definition, create.Seed)
            : StoreError.TenantsRequireAuth;

    StoreError CheckReceiver(Tenant tenant, AuthState? definition) =>
        MoveRules.CheckReceiver(auth.View, tenant.Name, usage[tenant.Id], definition);

    public StoreError Request(LinkRequest request, LogIndex index)
    {
        var tenant = auth.View.Tenants.Find(request.Tenant);
        if (request.Tenant.Length > 0 && (tenant is null || table.View.Role != ClusterRole.Primary))
            return tenant is null ? StoreError.TenantNotFound : WriteError;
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
            return WriteError;
        if (link.IsCanceling)
            return StoreError.LinkBusy;
        if (link.Link.Intent == LinkIntent.Follow)
            table.Save(
                link.With(changed =>
                {
                    changed.Intent = LinkIntent.SwitchOver;
                    changed.Attempt = index.Value;
                    changed.SwitchoverFailure = null;
                })
            );
        return StoreError.None;
    }

    StoreError Cancel(LinkState link, CancelRequest cancel)
    {
        if (cancel.Remove && link.Tenant == 0)
        {
            var hasCopied = link.Link.Stage != LinkStage.Monitoring && !IsEmpty;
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

    /// <summary>The data stays until the link worker has checked the source and begins to copy it.</summary>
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
}
