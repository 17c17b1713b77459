using Operator.Api;
using Operator.Core.Tenants;

namespace Operator.Core.Restore;

/// <summary>The observed state from which a tenant's StoreRestore is reconciled.</summary>
/// <param name="View">The referenced StoreTenant, or <c>null</c> if it does not exist.</param>
/// <param name="OtherRestore">The name of another StoreRestore of this tenant that is in progress, if any.</param>
public sealed record TenantRewindContext(TenantView? View, string? OtherRestore);

/// <summary>A request that the controller must send to the store, with the point in time from the spec.</summary>
public enum TenantRewindCall
{
    DryRun,
    Start,
}

/// <summary>The store's response to a <see cref="TenantRewindCall"/>.</summary>
public closed record TenantRewindResponse
{
    public sealed record Planned(long Revision, long Keys) : TenantRewindResponse;

    public sealed record Started(TenantOperationRecord Operation) : TenantRewindResponse;

    /// <summary>The store changed nothing, and would reject the same request again.</summary>
    public sealed record Rejected(string Message) : TenantRewindResponse;

    /// <summary>The request may or may not have taken effect, and can be repeated.</summary>
    public sealed record Unknown(string Message) : TenantRewindResponse;
}

/// <summary>Decides the next step for a StoreRestore of one tenant. The store performs the restore itself.</summary>
/// <remarks>
/// A restore must start at most once, because a second run would revert the writes since the first. The request's token
/// is the StoreRestore's UID, which identifies the restore for as long as it is the tenant's latest operation. Each
/// operation also changes the confirmation value, so no request is sent after another operation has replaced the token.
/// </remarks>
/// <param name="Request">The request to send now, or <c>null</c>. Pass its response to <see cref="Complete"/>.</param>
public sealed record TenantRewindRun(StoreRestoreStatus Status, TenantRewindCall? Request = null)
{
    public static TenantRewindRun Decide(StoreRestore restore, TenantRewindContext context, DateTime now)
    {
        var status = restore.Status ?? new StoreRestoreStatus();
        if (status.IsFinished)
            return new TenantRewindRun(status);
        if (RestoreRun.StaleConfirmation(restore, status, cluster: null) is { } stale)
            return new TenantRewindRun(RestoreRun.Fail(status, stale, now));
        return status.IsInProgress ? Execute(restore, status, context.View, now) : Plan(restore, status, context, now);
    }

    /// <summary>Returns the status that results from the store's response to <see cref="Request"/>.</summary>
    public StoreRestoreStatus Complete(StoreRestore restore, TenantRewindResponse response, DateTime now) =>
        response switch
        {
            TenantRewindResponse.Planned plan => Prompt(
                restore,
                Status with
                {
                    Tenant = new() { Revision = plan.Revision, PlannedKeys = plan.Keys },
                }
            ),
            TenantRewindResponse.Started started => Track(restore, Status, started.Operation, now),
            TenantRewindResponse.Rejected rejected => RestoreRun.Fail(
                Status with
                {
                    Confirmation = null,
                },
                $"the store rejected the restore before it started: {rejected.Message}",
                now
            ),
            TenantRewindResponse.Unknown unknown when Request == TenantRewindCall.Start => Status with
            {
                Message = $"waiting for the store to start the restore: {unknown.Message}",
            },
            // The estimate is optional. A tenant that is too large for a dry run must still be restorable.
            _ => Status,
        };

    /// <summary>Returns the value of spec.confirm that is valid until the tenant's next operation starts.</summary>
    static string ConfirmationFor(StoreRestore restore, TenantRecord tenant) =>
        $"{restore.Spec.TenantRef!.Name}@incarnation={tenant.Id}.{tenant.Operation?.Id ?? 0}";

    static TenantRewindRun Plan(
        StoreRestore restore,
        StoreRestoreStatus status,
        TenantRewindContext context,
        DateTime now
    )
    {
        var blocker = CheckTenant(restore, context.View)
            ?? CheckIdle(restore, context)
            ?? RestorePlan.CheckNotInFuture(restore.Spec, now);
        if (blocker is not null)
            return new TenantRewindRun(
                new StoreRestoreStatus { Phase = StoreRestoreStatus.Pending, Message = blocker }
            );
        var confirmation = ConfirmationFor(restore, context.View!.Stored!);
        var isPlanned = status.Confirmation == confirmation;
        var planned = isPlanned ? status : new StoreRestoreStatus { Confirmation = confirmation, PlannedAt = now };
        if (restore.Spec.Confirm == confirmation)
            return new TenantRewindRun(
                planned with
                {
                    Phase = StoreRestoreStatus.Restoring,
                    Message = $"starting to restore {Subject(restore)}",
                    StartedAt = now,
                }
            );
        // A dry run reads all of the tenant's keys, so it is not repeated while the restore awaits confirmation.
        return new TenantRewindRun(Prompt(restore, planned), isPlanned ? null : TenantRewindCall.DryRun);
    }

    static TenantRewindRun Execute(StoreRestore restore, StoreRestoreStatus status, TenantView? view, DateTime now)
    {
        if (CheckTenant(restore, view) is { } problem)
            return view is { Failure: not null, IsAllowed: not false }
                ? new TenantRewindRun(status with { Message = problem })
                : Abandon(problem);
        var tenant = view!.Stored!;
        if (tenant.Operation is { } operation && operation.Token == restore.Metadata.Uid)
            return new TenantRewindRun(Track(restore, status, operation, now));
        return status.Tenant?.PreviousRevision is null && restore.Spec.Confirm == ConfirmationFor(restore, tenant)
            ? new TenantRewindRun(status, TenantRewindCall.Start)
            : Abandon($"another restore, import, move or deletion has changed {Subject(restore)}");

        TenantRewindRun Abandon(string cause) =>
            new(
                RestoreRun.Fail(
                    status,
                    $"{cause}. The result of this restore is unknown; check the data before you create a new"
                        + $" StoreRestore",
                    now
                )
            );
    }

    /// <summary>Returns why this namespace cannot restore the tenant now, or <c>null</c> if it can.</summary>
    static string? CheckTenant(StoreRestore restore, TenantView? view) =>
        view switch
        {
            null => $"{Subject(restore)} does not exist in this namespace",
            { IsAllowed: false } => $"the StoreCluster of {Subject(restore)} does not allow this namespace",
            { Failure: { } failure } => failure.Message,
            { IsAllowed: true, Stored.IsManaged: true } => null,
            _ => $"{Subject(restore)} has no tenant in the store; see its Ready condition",
        };

    static string? CheckIdle(StoreRestore restore, TenantRewindContext context)
    {
        if (context.OtherRestore is { } other)
            return $"waiting for StoreRestore {other} of {Subject(restore)} to finish";
        var view = context.View!;
        var mayBeFenced =
            view.Tenant.Status?.Move?.Phase is TenantMoveStatus.SwitchingOver or TenantMoveStatus.Canceling;
        return view.Stored!.Phase != TenantPhase.Active || mayBeFenced
            ? $"waiting for a restore, import, move or deletion of {Subject(restore)} to finish"
            : null;
    }

    static StoreRestoreStatus Prompt(StoreRestore restore, StoreRestoreStatus status)
    {
        var currentValue = restore.Spec.Confirm is { } actual ? $" (currently {actual})" : "";
        var estimate = status.Tenant?.PlannedKeys is { } keys ? $", which changes about {keys} keys" : "";
        return status with
        {
            Phase = StoreRestoreStatus.AwaitingConfirmation,
            Message =
                $"set spec.confirm to {status.Confirmation}{currentValue} to restore {Subject(restore)} to"
                + $" {RecoveryPoint(restore)}{estimate}. Later writes are reverted, and the tenant is unavailable"
                + " until the restore completes",
        };
    }

    static StoreRestoreStatus Track(
        StoreRestore restore,
        StoreRestoreStatus status,
        TenantOperationRecord operation,
        DateTime now
    )
    {
        status = status with
        {
            Tenant = (status.Tenant ?? new TenantRestoreStatus()) with
            {
                Revision = operation.Revision,
                ChangedKeys = operation.ChangedKeys,
                PreviousRevision = operation.StartRevision,
            },
        };
        return operation switch
        {
            { IsRunning: true, Failure: not "" } => status with { Message = $"rolling back: {operation.Failure}" },
            { IsRunning: true } => status with
            {
                Message = $"restoring {Subject(restore)}; {operation.ChangedKeys} keys have been changed",
            },
            { Failure: "" } => status with
            {
                Phase = StoreRestoreStatus.Succeeded,
                Message =
                    $"{Subject(restore)} was restored to {RecoveryPoint(restore)}, which changed"
                    + $" {operation.ChangedKeys} keys; to undo this, restore it to revision {operation.StartRevision}",
                CompletedAt = now,
            },
            _ => RestoreRun.Fail(
                status,
                $"the restore of {Subject(restore)} failed and was rolled back: {operation.Failure}",
                now
            ),
        };
    }

    static string Subject(StoreRestore restore) => $"StoreTenant {restore.Spec.TenantRef!.Name}";

    static string RecoveryPoint(StoreRestore restore) => restore.Spec.Time ?? $"revision {restore.Spec.Revision}";
}
