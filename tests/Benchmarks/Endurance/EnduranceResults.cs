using System.Diagnostics;
using System.Text;

namespace Benchmarks;

/// <summary>Collects the observations of an endurance run and renders them as Markdown.</summary>
sealed class EnduranceResults(int keys, string memoryLimit)
{
    const int MinListedStalls = 5;
    const int MaxListedStalls = 100;
    static readonly TimeSpan Goal = TimeSpan.FromMilliseconds(50);

    public Period Measured { get; set; }
    public Gaps Writes { get; } = new();
    public MachineProbe Machine { get; } = new();
    public List<(string Name, List<MemberSample> Samples)> Members { get; } = [];
    public LoadResult? Puts { get; set; }
    public LoadResult? Reads { get; set; }
    public int Compactions { get; set; }

    public string Render()
    {
        var stalls = Writes.During(Measured);
        var resident = Members.Max(member => member.Samples.Max(sample => sample.ResidentBytes));
        var cores = Members.Sum(member => Cores(member.Samples[0], member.Samples[^1]));
        var text = new StringBuilder(
            $"""

            Members: {Members.Count}, with {keys:N0} keys, for {Measured.Duration.TotalMinutes:0.#} minutes.
            Memory limit of each member: {memoryLimit}.
            Puts: {Describe(Puts!)}. Reads: {Describe(Reads!)}.
            Compactions: {Compactions}. Highest resident memory: {resident >> 20:N0} MiB. Cores in use: {cores:F2}.
            {GarbageCollection()}

            | interval without | longest, ms | above {Goal.TotalMilliseconds} ms | result |
            |---|---|---|---|
            | an acknowledged write | {Summary(Writes)} | {(AboveGoal(stalls) == 0 ? "pass" : "**miss**")} |
            | control: a wake-up from a 5 ms sleep | {Summary(Machine.Scheduler)} | |
            | control: a small fdatasync after a 5 ms sleep | {Summary(Machine.Disk)} | |

            The longest stalls follow, with each member's metrics for the surrounding second or two, in ms.

            | at, s | stall, ms | sleep control | disk control | {string.Join(" | ", Members.Select(m => m.Name))} |
            |---|---|---|---|{string.Concat(Members.Select(_ => "---|"))}

            """
        );
        var listed = stalls.Take(Math.Clamp(AboveGoal(stalls), MinListedStalls, MaxListedStalls));
        foreach (var stall in listed.OrderBy(stall => stall.Start))
            text.AppendLine(Row(stall));
        return text.ToString();
    }

    /// <summary>Separates the pauses of the garbage collector from the stalls that the disk causes.</summary>
    string GarbageCollection()
    {
        var intervals = Members.SelectMany(member => member.Samples.Zip(member.Samples.Skip(1))).ToList();
        var collections = intervals.Sum(interval => interval.Second.FullCollectionsSince(interval.First));
        var longest = intervals.Max(interval => interval.Second.GcPauseMsSince(interval.First));
        // The metrics have only totals, which bound the longest collection of a second by their mean and their sum.
        var mean = intervals.Max(interval => interval.Second.MeanGcPauseMsSince(interval.First));
        return $"Generation 2 collections: {collections:F0}. Most GC pause time in one second: {longest:F0} ms."
            + $"\nLongest pause for one collection: between {mean:F0} and {longest:F0} ms.";
    }

    string Row(Period stall) =>
        $"| {Stopwatch.GetElapsedTime(Measured.Start, stall.Start).TotalSeconds:F1} | {Longest([stall])}"
        + $" | {Longest(Machine.Scheduler.During(stall))} | {Longest(Machine.Disk.During(stall))}"
        + $" | {string.Join(" | ", Members.Select(member => Evidence(member.Samples, stall)))} |";

    static string Evidence(List<MemberSample> samples, Period stall) =>
        (samples.Find(sample => sample.Taken.Start > stall.End) ?? samples[^1]).Since(
            samples.FindLast(sample => sample.Taken.End < stall.Start) ?? samples[0]
        );

    string Summary(Gaps gaps) => $"{Longest(gaps.During(Measured))} | {AboveGoal(gaps.During(Measured))}";

    static double Cores(MemberSample first, MemberSample last) =>
        (last.Cpu - first.Cpu) / Stopwatch.GetElapsedTime(first.Taken.End, last.Taken.End);

    static int AboveGoal(Period[] gaps) => gaps.Count(gap => gap.Duration > Goal);

    static string Longest(Period[] gaps) => gaps is [var gap, ..] ? $"{gap.Duration.TotalMilliseconds:N0}" : "< 20";

    static string Describe(LoadResult load) =>
        $"{load.PerSecond:N0}/s, p99 {load.Latency.At(0.99).TotalMilliseconds:F1} ms, {load.Failed} failed";
}
