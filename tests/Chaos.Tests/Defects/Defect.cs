namespace Chaos.Tests;

/// <summary>A deliberate bug, as an edit of a copy of the store's source. The product has no switch for it.</summary>
/// <param name="File">The path below store/.</param>
/// <param name="Original">Text that occurs exactly once in the file.</param>
/// <param name="Replacement">The new text, in which DEFECT is true if the bug is enabled.</param>
sealed record Defect(string Name, string File, string Original, string Replacement)
{
    public static IReadOnlyList<Defect> All { get; } =
    [
        new("no-wal-fsync", "Store.Storage/Wal/WriteAheadLog.cs", "Sync(active);", "if (!DEFECT) Sync(active);"),
        new(
            "no-directory-fsync",
            "Store.Storage/Files/Disk.cs",
            "File.Move(from, to, overwrite: true));",
            "File.Move(from, to, overwrite: true)); if (DEFECT) return;"
        ),
        new("no-read-index", "Store.Api/Kv/KvService.cs", "if (!serializable)", "if (!serializable && !DEFECT)"),
        new(
            "stale-failed-swap",
            "Store.Api/Kv/KvService.cs",
            "WaitUntilReadableAsync(serializable: false, call)",
            "WaitUntilReadableAsync(serializable: DEFECT, call)"
        ),
        new(
            "dropped-event",
            "Store.Api/Watches/WatchOutput.cs",
            "var end = fragment.First + fragment.Count;",
            "var end = fragment.First + fragment.Count; if (DEFECT && Random.Shared.Next(2_000) == 0) end--;"
        ),
        new(
            "retry-applies-twice",
            "Store.State/Replicas/ProposalTracker.cs",
            "=> lost.Orphan(ended, InFlight);",
            "{ lost.Orphan(ended, InFlight); if (DEFECT) RetryLost(ended.Next); }"
        ),
        new(
            "early-lease-expiry",
            "Store.State/Replicas/LeaseClock.cs",
            "NextTick(long now) => now + 1;",
            "NextTick(long now) => DEFECT ? now - 3 : now + 1;"
        ),
        new(
            "serving-before-replay",
            "Store.State/Replicas/ReplayBarrier.cs",
            "IsPassedBy(LogEnd applied) =>",
            "IsPassedBy(LogEnd applied) => DEFECT ||"
        ),
    ];
}
