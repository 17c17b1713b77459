using System.Text;

namespace Benchmarks;

/// <summary>A table of results, each with an optional reference value and goals for the ratio to it.</summary>
sealed class RatioTable
{
    const double MiB = 1 << 20;

    readonly StringBuilder rows = new(
        "\n| measurement | result | compared with | ratio | goals |\n|---|---|---|---|---|\n"
    );

    public void Add(string name, TimeSpan value) => Append($"| {name} | {Text(value)} | | | |");

    public void Add(string name, TimeSpan value, string other, TimeSpan reference, params Goal[] goals) =>
        Append(name, Text(value), $"{other}: {Text(reference)}", value / reference, goals);

    public void AddBytes(string name, long value) => Append($"| {name} | {Text(value)} | | | |");

    public void AddBytes(string name, long value, string other, long reference, params Goal[] goals) =>
        Append(name, Text(value), $"{other}: {Text(reference)}", (double)value / reference, goals);

    public void AddText(string name, string value) => Append($"| {name} | {value} | | | |");

    public void AddLimited(string name, double value, string unit, Goal goal) =>
        Append($"| {name} | {value:N2} {unit} | | | {goal} {unit}: {Verdict(goal, value)} |");

    public string Render() => rows.ToString();

    static string Verdict(Goal goal, double value) => goal.IsMetBy(value) ? "pass" : "**miss**";

    static string Text(TimeSpan duration) =>
        duration.TotalSeconds < 1 ? $"{duration.TotalMilliseconds:N1} ms" : $"{duration.TotalSeconds:N1} s";

    static string Text(long bytes) => $"{bytes / MiB:N1} MiB";

    void Append(string name, string value, string reference, double ratio, Goal[] goals)
    {
        var verdicts = goals.Select(goal => $"{goal}: {Verdict(goal, ratio)}");
        Append($"| {name} | {value} | {reference} | {ratio:N2} | {string.Join("; ", verdicts)} |");
    }

    /// <summary>Rows are also logged, so that a later failure does not lose them.</summary>
    void Append(string row)
    {
        WorkloadBenchmark.Log(row);
        rows.AppendLine(row);
    }
}
