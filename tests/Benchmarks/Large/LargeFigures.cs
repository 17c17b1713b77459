using System.Text;
using LocalCluster;

namespace Benchmarks;

/// <summary>What three members of one product did with so many keys. Busy keys are the same ten thousand again and
/// again.</summary>
sealed record LargeFigures(Product Product, int Keys)
{
    const int Million = 1_000_000;

    public double KeysASecond { get; init; }
    public LoadResult BusyOfFew { get; set; } = null!;
    public LoadResult BusyOfAll { get; set; } = null!;
    public LoadResult AnyOfFew { get; set; } = null!;
    public LoadResult AnyOfAll { get; set; } = null!;
    public LoadResult BeforeJoining { get; set; } = null!;
    public LoadResult WhileJoining { get; set; } = null!;
    public TimeSpan AfterKill { get; set; }
    public TimeSpan AfterStop { get; set; }

    /// <summary>Of the member that takes most.</summary>
    public long ResidentBytes { get; set; }

    public long ResidentAtEndBytes { get; set; }

    static readonly Row[] Rows =
    [
        new("keys written a second, 100 in a transaction", f => f.KeysASecond),
        new("resident MiB", f => f.ResidentBytes >> 20, _ => Goal.AtMost(1536)),
        new("resident MiB after all that follows", f => f.ResidentAtEndBytes >> 20, _ => Goal.AtMost(1536)),
        new("restart after kill -9, ms", f => f.AfterKill.TotalMilliseconds, Restart),
        new("restart after SIGTERM, ms", f => f.AfterStop.TotalMilliseconds, Restart),
        new("puts a second to 10,000 busy keys", f => f.BusyOfAll.PerSecond),
        new("% of that with 100,000 keys", f => Percent(f.BusyOfAll, f.BusyOfFew), _ => Goal.AtLeast(90)),
        new("puts a second to any key", f => f.AnyOfAll.PerSecond),
        new("% of that with 100,000 keys", f => Percent(f.AnyOfAll, f.AnyOfFew), _ => Goal.AtLeast(90)),
        new("longest time without an answer, ms", f => f.AnyOfAll.LongestPause.TotalMilliseconds, Pause),
        new("an empty follower joins under full load, s", f => f.WhileJoining.Elapsed.TotalSeconds),
        new("% of the puts before", f => Percent(f.WhileJoining, f.BeforeJoining), _ => Goal.AtLeast(80)),
        new("longest time without an answer, ms", f => f.WhileJoining.LongestPause.TotalMilliseconds, Pause),
        new("puts that failed", f => f.WhileJoining.Failed, _ => Goal.AtMost(0)),
    ];

    /// <summary>A column for each, with the goals that the store misses.</summary>
    public static string Render(IReadOnlyList<LargeFigures> all)
    {
        var heads = all.Select(f => $"{f.Product.ToString().ToLowerInvariant()}, {f.Keys:N0} keys");
        var text = new StringBuilder($"\n| three members | {string.Join(" | ", heads)} |\n");
        text.AppendLine(string.Concat(Enumerable.Repeat("|---", all.Count + 1)) + "|");
        foreach (var row in Rows)
            text.AppendLine($"| {row.What} | {string.Join(" | ", all.Select(row.Cell))} |");
        return text.ToString();
    }

    static double Percent(LoadResult part, LoadResult whole) => 100 * part.PerSecond / whole.PerSecond;

    static Goal Restart(int keys) => Goal.AtMost(keys <= Million ? 1_500 : 1_200L * keys / Million);

    static Goal Pause(int keys) => Goal.AtMost(50);

    sealed record Row(string What, Func<LargeFigures, double> Figure, Func<int, Goal>? GoalOf = null)
    {
        public string Cell(LargeFigures figures)
        {
            var figure = Figure(figures);
            return figures.Product == Product.Store && GoalOf?.Invoke(figures.Keys) is { } goal && !goal.IsMetBy(figure)
                ? $"{figure:N0}, **miss** ({goal})"
                : $"{figure:N0}";
        }
    }
}
