using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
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
    ReplicationTable table,
    TenantOperationRunner operations,
    TenantDefinitions definitions,
    FenceRunner fences,
    LinkStepRunner steps
)
{
    StoreError WriteError => KeyspaceState.OfCluster(table.View).Writes;

    /// <summary>Creates a link, or changes the source of an existing one.</summary>
    public StoreError Create(CreateLink create, LogIndex index) =>
        create.Tenant.Length > 0 ? CreateForTenant(create, index) : CreateForCluster(create);

    /// <summary>Each member of a shadow repeats the command when it starts, even after the switchover.</summary>
    StoreError CreateForCluster(CreateLink create)
    {
        if (table.View.Cluster is { IsShadow: true } shadow && create.Source is { IsEtcd: true })
            return SetSource(shadow, create.Source);
        if (table.View.HasReplacedEtcd)
            return StoreError.None;
        if (store.Revision != Revision.Initial.Value || table.View.Cluster is not null)
            return StoreError.LinkBusy;
        var link = new Link
        {
            Id = create.Id,
            Source = create.Source,
            Stage = LinkStage.Copying,
        };
        table.Save(LinkState.New(tenant: 0, link));
        return StoreError.None;
    }

    /// <summary>Forgets the last contact, so that the status cannot be mistaken for that of the new source.</summary>
    StoreError SetSource(LinkState link, Source? source)
    {
        if (!Equals(source, link.Link.Source))
            table.Interrupt(
                link.With(changed => changed.Source = source) with
                {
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
            return tenant is { State: TenantState.Receiving } && request.Promote is { Force: true }
                ? ServeCopy(tenant)
                : StoreError.LinkNotFound;
        return request.KindCase switch
        {
            LinkRequest.KindOneofCase.Promote => RequestSwitchover(link, index),
            LinkRequest.KindOneofCase.Cancel => Cancel(link, request.Cancel),
            LinkRequest.KindOneofCase.Rejoin when tenant is null => Rejoin(link, request.Rejoin),
            _ => StoreError.UnknownMethod,
        };
    }

    /// <summary>
    /// A failover ends a move here. The former primary may have completed it, so the copy may be the only one.
    /// </summary>
    StoreError ServeCopy(Tenant tenant)
    {
        steps.EndMove(tenant, failure: "");
        return StoreError.None;
    }

    StoreError RequestSwitchover(LinkState link, LogIndex index)
    {
        if (link.Link.Stage == LinkStage.Monitoring)
            return WriteError;
        // A move or a migration switches over after its copy. A standby must not take over unexpectedly.
        var isReady = link.Link is { Stage: LinkStage.Following, Copy: null, Consent: null, Divergence: null };
        if (link.IsCanceling || (link.IsPermanent && !isReady))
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
            if (table.View.Role != ClusterRole.Primary)
                return StoreError.LinkBusy;
            table.Remove(tenant: 0);
            table.RemoveSlots(_ => true);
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

    /// <summary>Records the consent. The data stays until the link worker has copied the primary.</summary>
    StoreError Rejoin(LinkState link, Rejoin rejoin)
    {
        if (link.Link.Stage == LinkStage.Copying || Equals(rejoin.Consent, link.Link.Consent))
            return StoreError.None;
        // The revision of a healthy standby advances constantly, but only with data that its source also has.
        var isConfirmed =
            rejoin.Revision == store.Revision || link is { Link.Stage: LinkStage.Following, Problem: null };
        if (!isConfirmed || link.Link.Intent != LinkIntent.Follow || table.View.OwnsEpoch)
            return StoreError.LinkChanged;
        table.Interrupt(link.With(changed => changed.Consent = rejoin.Consent));
        return StoreError.None;
    }
}
