using Store.Cli.Suggestions;
using Store.Client;
using Store.Protocol.History;

namespace Store.Cli.Output;

/// <summary>Formats what a member reports about its health and about periods of its history.</summary>
static class HealthFormat
{
    public static string Line(HealthProblem problem, SuggestedCommands commands)
    {
        var period = problem.FromMs == 0 ? "" : $" {Period(problem.FromMs, problem.UntilMs)}";
        var line = UntrustedText.Line($"{problem.Title}{period}. {problem.Advice} {problem.Command}".TrimEnd());
        return problem.SeeStandbyStatus ? $"{line} See: {commands.Cluster("standby", "status")}" : line;
    }

    public static string Line(Period period)
    {
        var times = period is { FromMs: 0, UntilMs: 0 } ? "" : $" {Period(period.FromMs, period.UntilMs)}";
        var revisions = period.LastRevision == 0 ? "" : $" (revisions {period.FirstRevision} to {period.LastRevision})";
        return UntrustedText.Line($"Changes{times}{revisions}: {period.Explanation}");
    }

    public static string Period(long fromMs, long untilMs) =>
        fromMs == 0 ? $"before {TimeFormat.Format(untilMs)}"
        : untilMs == 0 ? $"since {TimeFormat.Format(fromMs)}"
        : $"from {TimeFormat.Format(fromMs)} to {TimeFormat.Format(untilMs)}";
}
