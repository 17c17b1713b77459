using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>Decides the next step for a StoreTenant.</summary>
public static class TenantPlanner
{
    public static TenantPlan Decide(TenantView view)
    {
        var plan = Maintain(view);
        var move = MovePlanner.Decide(view);
        return plan.Step is null || move.IsUrgent ? plan with { Step = move.Step, Move = move.Progress } : plan;
    }

    /// <summary>Plans the next step in the cluster that serves the tenant, regardless of any move.</summary>
    static TenantPlan Maintain(TenantView view)
    {
        var tenant = view.Tenant;
        var hasFinalizer = tenant.HasFinalizer(StoreTenant.Finalizer);
        var deletesData = tenant.Spec.DeletionPolicy == StoreTenantSpec.Delete;
        var move = tenant.Status?.Move;
        if (hasFinalizer && !deletesData && tenant.OtherCluster is null)
            return new TenantStep.SetFinalizer(IsPresent: false);
        if (tenant.Metadata.DeletionTimestamp is not null)
            return move is null
                ? Finalize(view)
                : ConditionValue.False(Reason.Deleting, $"waiting for the move to StoreCluster {move.Target} to end");
        if (view.IsAllowed == false)
            return RevokeAll(view) ?? (TenantPlan)NotAllowed(view);
        if (StandbyCredentials.Renew(view) is { } renewal)
            return renewal;
        if (ReconcileSuspension(view) is { } suspension)
            return suspension;
        if (CheckPreconditions(view) is { } unmet)
            return unmet;

        // A value above the maximum must not stop certificate renewal, so an existing tenant keeps its limits.
        var requested = LimitValues.Of(tenant.Spec.Quota, tenant.Spec.Limits);
        var excess = TenantPolicy.CheckLimits(requested, view.Cluster!.Spec.Tenants, view.Defaults);
        if (view.Stored is null && (excess ?? TenantPolicy.CheckCount(view)) is { } rejected)
            return rejected;
        if (deletesData && !hasFinalizer)
            return new TenantStep.SetFinalizer(IsPresent: true);
        if (tenant.Status?.ClusterRef is null)
            return new MoveStep.WriteStatus(view.ClusterRef, Move: null, Event: null, "recording the tenant's cluster");
        // The limits also stay unchanged during a switchover. The target has validated the current limits, and would
        // replicate new ones without validating them.
        var keepsLimits = excess is not null || move?.Phase == TenantMoveStatus.SwitchingOver;
        var limits = keepsLimits && view.Stored is { } stored ? stored.Limits : requested;
        if (Provision(view, limits) is { } step)
            return step;
        return excess ?? Readiness(view);
    }

    /// <summary>Depends only on the store, so that no problem with a Secret or Service delays a suspension.</summary>
    static TenantStep.SetSuspended? ReconcileSuspension(TenantView view) =>
        view is { IsAllowed: true, Stored: { IsManaged: true } stored }
        && stored.IsSuspendedBySpec != (view.Tenant.Spec.Suspend == true)
        && !IsInactive(stored)
            ? new TenantStep.SetSuspended(!stored.IsSuspendedBySpec)
            : null;

    static bool IsInactive(TenantRecord? stored) =>
        stored?.Phase is TenantPhase.Deleting or TenantPhase.Receiving or TenantPhase.Moved;

    static ConditionValue? CheckPreconditions(TenantView view)
    {
        if (view.Cluster is null)
            return view.Failure ?? NotFound(view);
        // The cluster's configuration is not disclosed unless the namespace is known to be allowed.
        if (view.IsAllowed == true && TenantPolicy.CheckCluster(view.Cluster) is { } unsupported)
            return unsupported;
        if ((view.Failure ?? FindConflict(view)) is { } problem)
            return problem;
        // Clients would take an empty keyspace for their data. An API server, for example, would lose all its objects.
        if (view is { Stored: null, Tenant.Status.TenantName: not null })
            return DataMissing(view);
        return IsInactive(view.Stored) ? Readiness(view) : null;
    }

    static ConditionValue? FindConflict(TenantView view)
    {
        var tenant = view.Tenant;
        if (view.Stored is { IsManaged: false })
            return ConditionValue.False(
                TenantReasons.TenantConflict,
                $"the store has a tenant {tenant.StoreName} that the operator does not manage; use another name for"
                    + " this StoreTenant"
            );
        if (view.UserRoles.Count > 0)
            return ConditionValue.False(
                TenantReasons.TenantConflict,
                $"user {view.User} has roles outside this tenant; have the cluster's administrator delete the user"
            );
        IKubernetesObject<V1ObjectMeta>?[] objects = [view.Service, .. view.Secrets];
        var foreign = objects.FirstOrDefault(live => live is not null && !TenantObjects.BelongsTo(tenant, live))
            ?? (view.CASecret is { } ca && !TenantCA.IsOwn(view, ca) ? ca : null);
        return foreign is null ? null : OwnershipConflict(foreign);
    }

    internal static ConditionValue OwnershipConflict(IKubernetesObject<V1ObjectMeta> live) =>
        ConditionValue.False(
            Reason.ResourceConflict,
            $"{live.Kind} {live.Namespace()}/{live.Name()} exists, but the operator did not create it for this"
                + " StoreTenant; delete it, or recreate the StoreTenant with another name"
        );

    /// <summary>
    /// Returns the next step toward a usable tenant. The store gets a CA before the Secrets do, so that members already
    /// trust every certificate that a client can read. The tenant is created first, so that every CA in the cluster's
    /// namespace counts toward the maximum number of tenants.
    /// </summary>
    static TenantStep? Provision(TenantView view, LimitValues limits)
    {
        if (view.Stored is not { } stored)
            return new TenantStep.Create(limits);
        if (TenantUsers.Obsolete(stored, view.User, view.Cluster!, view.CASecret).FirstOrDefault() is { } obsolete)
            return new TenantStep.DeleteUser(obsolete);
        if ((TenantObjects.EnsureService(view) ?? TenantCA.Reconcile(view)) is { } step)
            return step;
        var ca = CertificateAuthority.Read(view.CASecret)!;
        var server = CertificateSecret.Leaf(view.CASecret)!;
        var tls = new TenantTls(TenantTls.Join(server.Names), server.Pem, view.UsesPassword ? "" : ca.Bundle)
        {
            Issuer = TenantIssuer.Write(view, ca),
        };
        if (stored.Limits != limits || stored.Tls != tls)
            return new TenantStep.Save(limits, tls, server.KeyPem!);
        if (TenantSecrets.Reconcile(view, ca) is { } write)
            return write;
        var isNew = !stored.Users.Contains(view.User);
        var version = TenantSecrets.PasswordVersion(view);
        return isNew || (view.UsesPassword && version != view.Tenant.Status?.PasswordVersion)
            ? new TenantStep.SaveUser(isNew, view.User, TenantSecrets.PasswordOf(view), version)
            : null;
    }

    /// <summary>
    /// Deletes the data and the CA, and then releases the resource. If the cluster is gone or no longer allows the
    /// namespace, the resource is released at once and any data is retained.
    /// </summary>
    static TenantPlan Finalize(TenantView view)
    {
        if (view.IsAllowed == false || view.Tenant.Spec.DeletionPolicy != StoreTenantSpec.Delete)
            return new TenantStep.SetFinalizer(IsPresent: false);
        if (view.Failure is { } failure)
            return failure with
            {
                Message = $"{failure.Message}. To finish without deleting the data, set spec.deletionPolicy to Retain",
            };
        if (view.Stored is { IsManaged: true } stored)
            return stored.Phase == TenantPhase.Deleting
                ? Readiness(view)
                : RevokeAll(view) ?? (TenantStep)new TenantStep.DeleteData();
        return view.CASecret is { Metadata.DeletionTimestamp: null } ca && TenantCA.IsOwn(view, ca)
            ? new TenantStep.Delete(ca)
            : new TenantStep.SetFinalizer(IsPresent: false);
    }

    static TenantStep.DeleteUser? RevokeAll(TenantView view) =>
        view.Stored?.ManagedUsers.FirstOrDefault() is { } revoked ? new TenantStep.DeleteUser(revoked) : null;

    internal static ConditionValue NotFound(TenantView view) =>
        ConditionValue.False(
            TenantReasons.ClusterNotFound,
            $"StoreCluster {view.ClusterRef} does not exist; create it, or correct spec.clusterRef"
        );

    static ConditionValue DataMissing(TenantView view) =>
        ConditionValue.False(
            TenantReasons.TenantDataMissing,
            $"StoreCluster {view.ClusterRef} does not have the tenant's data; restore the cluster to a point in time"
                + " at which the tenant existed, or recreate this StoreTenant to start without its data"
        );

    internal static ConditionValue NotAllowed(TenantView view) =>
        ConditionValue.False(
            TenantReasons.NamespaceNotAllowed,
            $"StoreCluster {view.ClusterRef} does not allow namespace {view.Tenant.Namespace()}; have its administrator"
                + " add the namespace to spec.tenants.allowedNamespaces"
        );

    static ConditionValue Readiness(TenantView view) =>
        view.Stored!.Phase switch
        {
            TenantPhase.Moved when view.Tenant.Status?.Move is not null => ConditionValue.False(
                Reason.SwitchingOver,
                "requests are paused for the switchover of a move"
            ),
            TenantPhase.Moved or TenantPhase.Receiving => ConditionValue.False(
                TenantReasons.TenantMoved,
                $"a move that this StoreTenant did not request has fenced the tenant in StoreCluster {view.ClusterRef};"
                    + " set spec.clusterRef to the cluster that has the data, or have an administrator end that move"
            ),
            TenantPhase.Restoring => ConditionValue.False(Reason.Restoring, "the tenant's data is being restored"),
            TenantPhase.Importing => ConditionValue.False(TenantReasons.Importing, "data is being imported"),
            TenantPhase.Deleting => ConditionValue.False(Reason.Deleting, "the tenant's data is being deleted"),
            // As for a StoreCluster, a requested suspension counts as ready, so that Helm and Flux do not wait.
            _ when view.Tenant.Spec.Suspend == true => ConditionValue.True(Reason.Suspended, "spec.suspend is set"),
            _ when view.Stored.IsSuspendedByAdministrator => ConditionValue.False(
                Reason.Suspended,
                "the tenant is suspended in the store; have the cluster's administrator resume it"
            ),
            _ => ConditionValue.True(TenantReasons.TenantReady, "the endpoint and the credentials are ready"),
        };
}
