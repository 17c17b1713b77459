using Store.Backup.Format;

namespace Store.Backup.Planning;

/// <summary>
/// What the agent remembers between steps. None of it is durable: a new agent lists the target and waits its turn. All
/// times are values of <see cref="AgentObservation.Uptime"/>.
/// </summary>
sealed record AgentMemory
{
    /// <summary>When the last listing began.</summary>
    public TimeSpan ListedAt { get; init; }

    /// <summary>
    /// When a listing, an empty slot or an upload last showed that the agent knew the end of the log.
    /// </summary>
    public TimeSpan ConfirmedAt { get; init; }

    /// <summary>Whether the previous step was a listing.</summary>
    public bool IsFresh { get; init; }

    /// <summary>Whether the target has conditional writes, or <c>null</c> if that is not known yet.</summary>
    public bool? HasSlots { get; init; }

    /// <summary>The end of the last incremental backup that this agent has taken.</summary>
    public (string History, Position Position)? LastWritten { get; init; }

    /// <summary>Whether the agent has taken over from a higher-ranked one, and no other has written since.</summary>
    public bool HasTakenOver { get; init; }

    /// <summary>Since when a backup has been due without any progress, and the latest backup at that time.</summary>
    public (string? Newest, TimeSpan Since)? Due { get; init; }

    /// <summary>Since when a full backup has been due.</summary>
    public TimeSpan? FullDueSince { get; init; }

    /// <summary>The last sign of another agent's full backup, and when it was first seen.</summary>
    public (string Name, TimeSpan SeenAt)? Claim { get; init; }

    /// <summary>Whether the previous listing showed damage.</summary>
    public bool WasDamaged { get; init; }

    /// <summary>The end of the backoff after a failed full backup.</summary>
    public TimeSpan NextFull { get; init; }

    public int FullFailures { get; init; }

    /// <summary>Enforces the interval even if the clocks of the agent and of the member differ.</summary>
    public TimeSpan NextIncremental { get; init; }

    public TimeSpan NextCleanup { get; init; }

    public bool IsActive(int? rank) => rank == 0 || (rank is not null && HasTakenOver);

    /// <summary>Returns whether a backup ends with the one that this agent has taken last.</summary>
    public bool HasWritten(Manifest? end) => end is not null && LastWritten == (end.History, end.Position);
}
