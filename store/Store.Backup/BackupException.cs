using Grpc.Core;
using Store.Client;

namespace Store.Backup;

/// <summary>The reason why a backup operation or a request to the backup target failed.</summary>
public enum BackupFailure
{
    /// <summary>
    /// A transient failure, such as a network error or an overloaded or failing endpoint. A retry may succeed.
    /// </summary>
    Unreachable,

    /// <summary>The credentials are invalid or lack the required permissions.</summary>
    Denied,

    /// <summary>The storage is out of space, or a quota is exhausted.</summary>
    Full,

    /// <summary>Stored data is missing or corrupt.</summary>
    Damaged,

    /// <summary>The backups do not contain the requested recovery point.</summary>
    NotRecoverable,

    /// <summary>A setting, such as a key, a location or a flag, is invalid.</summary>
    Misconfigured,

    /// <summary>The member did not provide the data that a backup requires.</summary>
    Member,

    /// <summary>An unexpected exception, which indicates a bug in the agent.</summary>
    Fault,
}

/// <summary>
/// The exception that is thrown when a backup or restore operation fails. The message is a single line that describes
/// the problem and how to fix it. It is escaped for display in a terminal, because it may contain untrusted names.
/// </summary>
public sealed class BackupException(BackupFailure failure, string message, Exception? inner = null)
    : Exception(UntrustedText.Line(message), inner)
{
    public BackupFailure Failure { get; } = failure;

    /// <summary>The ID of the backup whose content is damaged, if known.</summary>
    public string? BackupId { get; init; }

    /// <summary>
    /// The backup location that the backup actually belongs to. It is set if the backup was found by listing a parent
    /// directory of that location.
    /// </summary>
    public string? ActualLocation { get; init; }

    /// <summary>The name of the unusable manifest, or <c>null</c> if the failure does not concern a manifest.</summary>
    public string? ManifestName { get; init; }

    /// <summary>
    /// Whether the object exists but is temporarily unreadable, because it is in an archive tier, its server-side
    /// encryption key is disabled, or it needs a newer version.
    /// </summary>
    public bool IsTemporarilyUnreadable { get; init; }

    /// <summary>Whether a write-once policy forbids deleting or replacing the object for now.</summary>
    public bool IsLocked { get; init; }

    /// <summary>Classifies any exception. An unexpected one becomes a <see cref="BackupFailure.Fault"/>.</summary>
    internal static BackupException From(Exception e) =>
        e switch
        {
            BackupException known => known,
            ClientException { IsUnreadableFile: true } => new(BackupFailure.Misconfigured, e.Message, e.InnerException),
            ClientException { Code: StatusCode.Unimplemented } => new(
                BackupFailure.Member,
                $"{e.Message}; the agent requires a StoreCluster member and does not work with etcd",
                e.InnerException
            ),
            ClientException => new(BackupFailure.Member, e.Message, e.InnerException),
            _ => new(BackupFailure.Fault, $"{e.GetType().Name}: {e.Message}", e),
        };
}
