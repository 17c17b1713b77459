namespace Chaos.Tests;

/// <summary>Describes a run and the first violation of each guarantee.</summary>
sealed record Report(RunOptions Options, History History, Verdict Verdict)
{
    const int TimelineLines = 25;

    public string Summary =>
        $"{Options.Label}, seed {Options.Seed}, {History.Now.TotalSeconds:F0} s:"
        + $" {History.Calls.Count(call => call.ChangedKeys)} acknowledged writes,"
        + $" {History.Calls.Count(call => call.Outcome == Outcome.Unknown)} unknown outcomes,"
        + $" {History.Watches.Count} watches, {Verdict.Compared} of {Verdict.Responses} responses,"
        + $" {Verdict.Restores} restored keyspaces and {History.RestoredStates.Count} restored states compared with"
        + $" the model; {string.Join(", ", Paths.Select(path => $"{path.Count} {path.Name}"))}";

    /// <summary>Counts the responses on paths that only some requests take. A run must reach each of them.</summary>
    public IEnumerable<(string Name, int Count)> Paths
    {
        get
        {
            var served = History.Calls.Where(call => call.Response is not null).ToList();
            yield return ("failed swaps", served.Count(call => call.IsFailedSwap));
            yield return ("read-only transactions", served.Count(call => call.IsReadOnlyTransaction));
            if (Options.StreamsRanges)
                yield return ("streamed ranges", served.Count(call => call.IsStreamed));
            if (Options.IsStore)
                yield return ("lease queries", served.Count(call => call.Request is LeaseTimeToLiveRequest));
        }
    }

    public async Task SaveAsync()
    {
        var calls = History.CallsAndWatchResponses.Select(call => (Time: call.End, Text: call.ToString()));
        var history = calls.Concat(History.Timeline).OrderBy(line => line.Time);
        await File.WriteAllLinesAsync(Path.Combine(Options.Output, "history.txt"), history.Select(Format));
        await File.WriteAllLinesAsync(Path.Combine(Options.Output, "timeline.txt"), History.Timeline.Select(Format));
        await File.WriteAllTextAsync(Path.Combine(Options.Output, "report.txt"), ToString());
    }

    public override string ToString()
    {
        if (Verdict.Violations is not [var first, ..])
            return Summary;
        string[] lines =
        [
            $"{first}\n\nBefore this violation:",
            .. History.Timeline.Where(line => line.Time <= first.Time).TakeLast(TimelineLines).Select(Format),
            .. Verdict.Violations.Skip(1).Select(later => $"\nLater: {later}"),
            $"\n{Summary}",
            $"The history and the logs are in {Repository.Relative(Options.Output)}.",
            Seeds.Replay(Options.Seed),
        ];
        return string.Join('\n', lines);
    }

    static string Format((TimeSpan Time, string Text) line) => $"{line.Time.TotalSeconds, 8:F3} {line.Text}";
}
