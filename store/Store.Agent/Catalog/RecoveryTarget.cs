namespace Store.Agent.Catalog;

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

    public sealed record Revision(long At) : RecoveryTarget;
}
