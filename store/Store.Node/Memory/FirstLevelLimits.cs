namespace Store.Node.Memory;

/// <summary>
/// The limits that version 0.1.0 derives from a budget. They apply until an upgrade is finalized, because a member,
/// standby or rollback with that version could not hold more. The arithmetic must not change.
/// </summary>
public readonly record struct FirstLevelLimits(MemoryBudget Budget)
{
    const long MiB = 1 << 20;

    /// <summary>The state limit, which counts the nominal size of the keys.</summary>
    public long State
    {
        get
        {
            var caches = Budget.IsLimit ? Budget.Bytes : Math.Min(Budget.Bytes, 2048 * MiB);
            var engine = 2 * (caches / 32 + 3 * Math.Min(caches / 64, 64 * MiB)) + 8 * MiB;
            var heap = Budget.Bytes - 44 * MiB - Budget.Bytes / 64 - engine;
            var response = Share(4, 64, 128);
            var snapshots = Math.Clamp(response / (8 * MiB), 3, 16) * Math.Min(response / 4, 16 * MiB);
            var shares =
                Share(32, 8, maxMiB: int.MaxValue)
                + 2 * ((caches - 160 * MiB) * 4 / 59)
                + caches / 128
                + Share(16, 16, 1024)
                + Share(20, 12, 1024)
                + response * 11 / 2
                + snapshots
                + Share(16, 6, 2048)
                + Share(6, 32, 256)
                + 2 * (Share(1, 128, 16) + MiB)
                + heap / 160;
            return (heap - shares) / 2;

            long Share(long minMiB, int divisor, long maxMiB) =>
                Math.Min(minMiB * MiB + (heap - 160 * MiB) / divisor, maxMiB * MiB);
        }
    }

    /// <summary>The maximum number of keys that one command may delete.</summary>
    public long DeletedKeys => Math.Max(State / 384, 50_000);
}
