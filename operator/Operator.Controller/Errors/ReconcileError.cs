namespace Operator.Controller.Errors;

/// <summary>An expected failure of a request or a step. Code inspects its type and fields; the message is only for
/// logs, events and status.</summary>
abstract record ReconcileError(string Message)
{
    public sealed override string ToString() => Message;
}

/// <summary>An object that the cluster needs exists and belongs to another owner.</summary>
sealed record ResourceConflictError(string Kind, string Name, string Remedy = "remove it")
    : ReconcileError($"{Kind} {Name} exists and belongs to another owner; rename the StoreCluster or {Remedy}");

sealed record OwnerDeletedError() : ReconcileError("the StoreCluster has been deleted");

sealed record DriftLoopError(string Kind, string Name)
    : ReconcileError(
        $"a controller or webhook changes {Kind} {Name} again after every correction; exclude the object from it"
    );

sealed record PasswordMissingError(string User) : ReconcileError($"the Secret with the password of {User} is gone");

/// <param name="Detail">Why the observer could not read them.</param>
sealed record SecretsUnreadableError(string Secrets, string Detail)
    : ReconcileError($"{Secrets} cannot be read: {Detail}");

sealed record NoMemberAvailableError() : ReconcileError("no member responds");

sealed record ForeignBackupError() : ReconcileError("it exists, and this schedule did not make it; delete it");

/// <summary>Adds what was attempted, and optionally what to do, to the error that caused the failure.</summary>
sealed record WrappedError(string Context, ReconcileError Cause, string? Remedy = null)
    : ReconcileError(Remedy is null ? $"{Context}: {Cause}" : $"{Context}: {Cause}; {Remedy}");
