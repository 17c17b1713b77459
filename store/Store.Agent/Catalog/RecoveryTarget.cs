namespace Store.Agent.Catalog;

/// <summary>What to go back to.</summary>
public abstract record RecoveryTarget
{
    RecoveryTarget() { }

    /// <summary>As far as the backups go.</summary>
    public sealed record Latest : RecoveryTarget;

    /// <summary>The last known moment not after this one: the state holds nothing that was written later. None where
    /// what was written in between is no longer kept.</summary>
    public sealed record Time(DateTimeOffset At) : RecoveryTarget;

    public sealed record Revision(long At) : RecoveryTarget;
}
