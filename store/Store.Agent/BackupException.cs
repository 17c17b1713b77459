namespace Store.Agent;

/// <summary>What became of a request to where backups are kept, or of a backup.</summary>
public enum BackupFailure
{
    /// <summary>It may work the next time: the network, a busy or broken endpoint.</summary>
    Unreachable,

    /// <summary>Credentials or permissions are wrong.</summary>
    Denied,

    /// <summary>There is no space, or a quota was used up.</summary>
    Full,

    /// <summary>Something that was stored is missing or is not what was stored.</summary>
    Damaged,

    /// <summary>What was asked for is not among the backups.</summary>
    NotRecoverable,

    /// <summary>Settings that do not fit: a key, a location, a flag.</summary>
    Misconfigured,

    /// <summary>The member did not give what a backup needs.</summary>
    Member,

    /// <summary>Nobody foresaw it: a mistake in the agent.</summary>
    Fault,
}

/// <summary>The message is one line that says what is wrong and what to do. People read it in a terminal, whoever chose
/// the names in it.</summary>
public sealed class BackupException(BackupFailure failure, string message, Exception? inner = null)
    : Exception(UntrustedText.Line(message), inner)
{
    public BackupFailure Failure { get; } = failure;

    /// <summary>The ID of the backup whose content is damaged, if known.</summary>
    public string? BackupId { get; init; }

    /// <summary>The location that the backup is of, where it was found from one above that.</summary>
    public string? BelongsTo { get; init; }

    /// <summary>The name of the manifest that cannot be used; null where it is another failure.</summary>
    public string? ManifestName { get; init; }

    /// <summary>It is there, and the server gives it to nobody for now: it is in an archive, or the key that it was
    /// encrypted with is disabled.</summary>
    public bool MayReturn { get; init; }

    /// <summary>Itself, or what nobody foresaw as a <see cref="BackupFailure.Fault"/>.</summary>
    internal static BackupException Of(Exception e) =>
        e as BackupException ?? new(BackupFailure.Fault, $"{e.GetType().Name}: {e.Message}", e);
}
