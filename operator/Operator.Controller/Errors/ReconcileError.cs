namespace Operator.Controller.Errors;

/// <summary>An expected failure of a request or a step. Code inspects its type and fields; the message is only for
/// logs, events and status.</summary>
abstract record ReconcileError(string Message)
{
    public sealed override string ToString() => Message;
}

/// <summary>An object that the cluster needs already exists and belongs to another owner.</summary>
sealed record ResourceConflictError(string Kind, string Name, string Remedy = "remove it")
    : ReconcileError($"{Kind} {Name} exists and belongs to another owner; rename the StoreCluster or {Remedy}");

sealed record OwnerDeletedError() : ReconcileError("the StoreCluster has been deleted");

sealed record DriftLoopError(string Kind, string Name)
    : ReconcileError(
        $"a controller or webhook reverts every change that the operator makes to {Kind} {Name}; configure that"
            + $" component to exclude this object"
    );

sealed record PasswordMissingError(string User)
    : ReconcileError($"the Secret with the password of user {User} no longer exists");

/// <summary>Required Secrets could not be read.</summary>
/// <param name="Detail">The error that the observer encountered.</param>
sealed record SecretsUnreadableError(string Secrets, string Detail)
    : ReconcileError($"{Secrets} cannot be read: {Detail}");

sealed record NoMemberAvailableError() : ReconcileError("no member is responding");

sealed record ForeignBackupError()
    : ReconcileError("it already exists and does not belong to this schedule; delete it");

/// <summary>Wraps an error with the operation that failed and an optional remedy.</summary>
sealed record WrappedError(string Context, ReconcileError Cause, string? Remedy = null)
    : ReconcileError(Remedy is null ? $"{Context}: {Cause}" : $"{Context}: {Cause}; {Remedy}");

sealed record TenantUnobservedError(string Detail) : ReconcileError(Detail);

sealed record TenantRevertedError()
    : ReconcileError(
        "a controller or webhook reverts the operator's changes to the tenant's Service or Secrets; configure that"
            + " component to exclude them"
    );
