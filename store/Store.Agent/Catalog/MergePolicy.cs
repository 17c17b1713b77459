using System.Collections.Immutable;
using Store.Agent.Format;
using Store.Agent.Scratch;

namespace Store.Agent.Catalog;

/// <summary>The incremental backups that are merged into one.</summary>
/// <param name="Deltas">Oldest first, without a gap.</param>
/// <param name="IsRewritten">As one content. Others are put together as they are: long ones, since what is gained by
/// one file instead of 32 is little and going through their rows costs, and those that the agent cannot
/// decrypt.</param>
sealed record MergeBatch(IReadOnlyList<Manifest> Deltas, bool IsRewritten)
{
    public long PlainBytes => Deltas.Sum(delta => delta.PlainBytes);

    /// <summary>What was made of them before, where they could not be removed then; null where nothing was.</summary>
    public Manifest? Merged { get; init; }
}

/// <summary>
/// Selects the incremental backups to merge. A gapless run of one level becomes one backup of the next level, so their
/// number grows logarithmically and each change is copied only a few times. Large ones are concatenated once.
/// </summary>
/// <example>
/// A delta every 2 s makes 43,200 a day. At 10 writes a second they become 42, each rewritten twice; at 2,000 a second
/// 1,350 of 32 contents, each copied once.
/// </example>
static class MergePolicy
{
    public const int RunLength = 32;

    /// <summary>Of a run that is rewritten, which takes place in memory.</summary>
    public const long ShortBytesMax = ScratchFile.MemoryBytesMax;

    /// <summary>More would make the manifests of months large; times in between are then rounded to earlier
    /// ones.</summary>
    const int PointsMax = 4096;

    /// <summary>The oldest run; null when there is none.</summary>
    /// <param name="opens">Whether a delta can be decrypted; null where all can.</param>
    public static MergeBatch? Next(
        IEnumerable<Manifest> backups,
        Func<Manifest, bool>? opens = null,
        long shortBytesMax = ShortBytesMax
    )
    {
        var deltas = backups.Where(backup => !backup.IsFull).ToList();
        foreach (
            var level in deltas
                .GroupBy(delta => (delta.History, delta.Level))
                .OrderBy(level => (level.Key.Level, level.Key.History))
        )
        {
            List<Manifest> run = [];
            foreach (var delta in level.OrderBy(delta => (delta.To, delta.AppliedIndex)))
            {
                if (run.Count > 0 && delta.From != run[^1].To)
                    run.Clear();
                run.Add(delta);
                if (run.Count < RunLength)
                    continue;
                var isShort = run.Sum(each => each.PlainBytes) <= shortBytesMax;
                if (isShort || delta.Level == 0)
                    return new(run, isShort && (opens is null || run.All(opens)))
                    {
                        Merged = deltas.Find(other => IsOf(other, run)),
                    };
                run.RemoveAt(0);
            }
        }
        return null;
    }

    /// <summary>Where nothing may be deleted, each try would else leave one more copy.</summary>
    static bool IsOf(Manifest merged, List<Manifest> run) =>
        merged.History == run[^1].History
        && merged.Level == run[^1].Level + 1
        && merged.From == run[0].From
        && merged.To == run[^1].To
        && merged.AppliedIndex == run[^1].AppliedIndex;

    public static ImmutableArray<RecoveryPoint> Points(IReadOnlyList<Manifest> run)
    {
        var points = run.SelectMany(delta => delta.Points).ToList();
        var every = (points.Count + PointsMax - 1) / PointsMax;
        return [.. points.Where((_, i) => (points.Count - 1 - i) % every == 0)];
    }
}
