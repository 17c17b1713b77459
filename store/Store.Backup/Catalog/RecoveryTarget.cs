namespace Store.Backup.Catalog;

/// <summary>The recovery point that a restore should reach.</summary>
public closed record RecoveryTarget
{
    /// <summary>The latest recovery point in the backups.</summary>
    public sealed record Latest : RecoveryTarget;

    /// <summary>
    /// The latest recovery point at or before the requested time. The restored state contains no writes from after that
    /// time. The restore fails if the writes between the recovery point and the requested time are no longer retained.
    /// </summary>
    public sealed record Time(DateTimeOffset At) : RecoveryTarget;

    /// <summary>
    /// The keys of a revision, with the leases, users, roles and tenants of the first backup that has it.
    /// </summary>
    public sealed record Revision(long At) : RecoveryTarget
    {
        /// <summary>Selects the last backup of the revision that was taken by this time, if there is one.</summary>
        public DateTimeOffset? AsOf { get; init; }
    }
}
