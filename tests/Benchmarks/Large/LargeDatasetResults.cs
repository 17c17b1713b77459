using System.Text;

namespace Benchmarks;

/// <summary>
/// The results of one product with three members and the given number of keys. Hot keys are a fixed set of 10,000 keys
/// that are written repeatedly.
/// </summary>
sealed record LargeDatasetResults(Product Product, int Keys)
{
    const int Million = 1_000_000;

    public double KeysPerSecond { get; init; }
    public LoadResult HotKeysSmall { get; set; } = null!;
    public LoadResult HotKeysLarge { get; set; } = null!;
    public LoadResult RandomKeysSmall { get; set; } = null!;
    public LoadResult RandomKeysLarge { get; set; } = null!;
    public LoadResult BeforeJoining { get; set; } = null!;
    public LoadResult WhileJoining { get; set; } = null!;
    public TimeSpan AfterKill { get; set; }
    public TimeSpan AfterStop { get; set; }

    /// <summary>The highest resident memory usage of any member.</summary>
    public long ResidentBytes { get; set; }

    public long ResidentAtEndBytes { get; set; }

    static readonly Row[] Rows =
    [
        new("fill rate (100 keys per transaction), keys/s", f => f.KeysPerSecond),
        new("resident memory, MiB", f => f.ResidentBytes >> 20, _ => Goal.AtMost(1536)),
        new("resident memory at the end of the run, MiB", f => f.ResidentAtEndBytes >> 20, _ => Goal.AtMost(1536)),
        new("restart after kill -9, ms", f => f.AfterKill.TotalMilliseconds, Restart),
        new("restart after SIGTERM, ms", f => f.AfterStop.TotalMilliseconds, Restart),
        new("puts/s to 10,000 hot keys", f => f.HotKeysLarge.PerSecond),
        new(
            "% of the throughput with 100,000 keys",
            f => Percent(f.HotKeysLarge, f.HotKeysSmall),
            _ => Goal.AtLeast(90)
        ),
        new("puts/s to random keys", f => f.RandomKeysLarge.PerSecond),
        new(
            "% of the throughput with 100,000 keys",
            f => Percent(f.RandomKeysLarge, f.RandomKeysSmall),
            _ => Goal.AtLeast(90)
        ),
        new("longest pause, ms", f => f.RandomKeysLarge.LongestPause.TotalMilliseconds, Pause),
        new("time to replace a follower under full load, s", f => f.WhileJoining.Elapsed.TotalSeconds),
        new(
            "% of the throughput before the replacement",
            f => Percent(f.WhileJoining, f.BeforeJoining),
            _ => Goal.AtLeast(80)
        ),
        new("longest pause during the replacement, ms", f => f.WhileJoining.LongestPause.TotalMilliseconds, Pause),
        new("failed puts during the replacement", f => f.WhileJoining.Failed, _ => Goal.AtMost(0)),
    ];

    /// <summary>
    /// Renders a Markdown table with one column per result, and marks the goals that the store does not meet.
    /// </summary>
    public static string Render(IReadOnlyList<LargeDatasetResults> all)
    {
        var headers = all.Select(f => $"{f.Product.ToString().ToLowerInvariant()}, {f.Keys:N0} keys");
        var text = new StringBuilder($"\n| three members | {string.Join(" | ", headers)} |\n");
        text.AppendLine(string.Concat(Enumerable.Repeat("|---", all.Count + 1)) + "|");
        foreach (var row in Rows)
            text.AppendLine($"| {row.Label} | {string.Join(" | ", all.Select(row.Cell))} |");
        return text.ToString();
    }

    static double Percent(LoadResult part, LoadResult baseline) => 100 * part.PerSecond / baseline.PerSecond;

    static Goal Restart(int keys) => Goal.AtMost(keys <= Million ? 1_500 : 1_200L * keys / Million);

    static Goal Pause(int keys) => Goal.AtMost(50);

    sealed record Row(string Label, Func<LargeDatasetResults, double> Value, Func<int, Goal>? GoalOf = null)
    {
        public string Cell(LargeDatasetResults results)
        {
            var value = Value(results);
            return results.Product == Product.Store && GoalOf?.Invoke(results.Keys) is { } goal && !goal.IsMetBy(value)
                ? $"{value:N0}, **miss** ({goal})"
                : $"{value:N0}";
        }
    }
}
