using Grpc.Core;
using Store.Cli.Output;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;
using PeriodKind = Store.Protocol.History.Period.Types.Kind;

namespace Store.Cli.Keys;

/// <summary>Prints groups of changes for <c>store history --summary</c>.</summary>
static class ActivityFormat
{
    const int MaxResources = 6;

    /// <summary>Prints the groups of a range, newest first.</summary>
    /// <param name="request">The first page. Its limit is the number of groups to print.</param>
    public static async Task<int> PrintAsync(HistoryInvocation run, ActivityRequest request)
    {
        var (first, listed) = await PrintPageAsync(run, request);
        var page = first;
        while (page.NextRevision > 0 && listed < request.Limit)
            (page, listed) = await PrintPageAsync(run, new(request) { UntilRevision = page.NextRevision }, listed);
        var next = page.NextRevision;
        if (next == 0)
            (next, listed) = await PrintEarlierAsync(run, request, page, listed);
        if (next > 0 && listed >= request.Limit)
            await run.Error.WriteLineAsync($"More changes exist. Use --limit {2 * request.Limit} to list more.");
        else if (listed == 0)
            await run.Error.WriteLineAsync(
                $"No changes found in the member's history{RetainedPeriod(first.Coverage)}."
            );
        if (next > 0 && listed < request.Limit)
            await run.Error.WriteLineAsync("To search older backups, use --since (for example, --since 3d).");
        // A member of version 0.1.0 cannot summarize the backups.
        else if (first.Coverage is null && listed == 0)
            await run.Error.WriteLineAsync(
                $"To search the backups, run: {run.Commands.History(run.Keys, "--since 3d")}"
            );
        return 0;
    }

    static string RetainedPeriod(Coverage? coverage) =>
        coverage?.Periods.FirstOrDefault(period => period.Kind == PeriodKind.History) is { } retained
            ? $" {HealthFormat.Period(retained.FromMs, retained.UntilMs)}"
            : "";

    /// <summary>
    /// Explains the time before the member's history, and continues in the backups. Without a start time, it reads
    /// only their first page, and only after a gap or if nothing has been found.
    /// </summary>
    /// <returns>The revision at which the backups continue, and the number of groups that have been listed.</returns>
    static async Task<(long Next, long Listed)> PrintEarlierAsync(
        HistoryInvocation run,
        ActivityRequest request,
        ActivityResponse last,
        long listed
    )
    {
        if (last is { Coverage: null, RequiredRole.Length: > 0 })
            await run.Error.WriteLineAsync(
                $"Compacted history was not searched; it requires the role {UntrustedText.Line(last.RequiredRole)}."
            );
        var coverage = last.Coverage ?? new();
        foreach (
            var period in coverage
                .Periods.Reverse()
                .Where(period => period.Kind is not (PeriodKind.History or PeriodKind.Lag))
        )
            await run.Error.WriteLineAsync(HealthFormat.Line(period));
        var next = coverage.BackupRevision;
        var reads = request.Since is not null || coverage.FollowsGap || listed == 0;
        try
        {
            for (; reads && next > 0 && listed < request.Limit; reads = request.Since is not null)
            {
                (var page, listed) = await PrintPageAsync(
                    run,
                    new(request) { FromBackups = true, UntilRevision = next },
                    listed
                );
                next = page.NextRevision;
            }
        }
        catch (ClientException e) when (e is { Code: StatusCode.OutOfRange, InnerException: RpcException failure })
        {
            await run.Error.WriteLineAsync(
                $"The backups could not be searched: {UntrustedText.Line(failure.Status.Detail)}"
            );
            next = 0;
        }
        return (next, listed);
    }

    /// <returns>The first message of the page, and the number of groups that have been listed.</returns>
    static async Task<(ActivityResponse Page, long Listed)> PrintPageAsync(
        HistoryInvocation run,
        ActivityRequest request,
        long listed = 0
    )
    {
        var responses = await run.Connection.ActivityAsync(request).ToListAsync();
        var groups = responses.SelectMany(response => response.Groups).ToList();
        if (responses[0].Searched is { } searched)
            await run.Error.WriteLineAsync(
                $"{(searched.Kind == PeriodKind.Gap ? "The net effect of" : "From the backups of")} revisions"
                    + $" {searched.FirstRevision} to {searched.LastRevision}:"
                    + (groups.Count == 0 ? " nothing found." : "")
            );
        if (run.IsJson)
            responses.ForEach(run.WriteJson);
        else
            groups.SelectMany(group => Describe(group, run)).ToList().ForEach(run.Out.WriteLine);
        return (responses[0], listed + groups.Count);
    }

    static IEnumerable<string> Describe(ChangeGroup group, HistoryInvocation run)
    {
        var resources = group.Resources.Select(each => $"{Total(each.Counts)} {each.Resource}").ToList();
        var types = string.Join(", ", resources.Take(MaxResources)) + (resources.Count > MaxResources ? ", ..." : "");
        yield return ControlCharacters.Escape(
            $"{TimeFormat.Format(group.LastTimeMs)}  {Subject(group)}: {(group.Truncated ? "at least " : "")}"
                + $"{Counts(group.Counts)}{(types.Length > 0 ? $" ({types})" : "")}"
        );
        if (group.Restorable == 0 && !group.Terminating)
            yield break;
        if (UndoSelection.Undoing(group, run.Keys) is not { } selection)
            yield break;
        yield return $"  To undo: {run.Commands.Restore(selection)}";
        if (group.HasLaterVersions)
            yield return "  That revision lacks the last versions of some keys. To list them, run:"
                + $" {run.Commands.History(selection.Keys, "--deleted")}";
    }

    static string Subject(ChangeGroup group) =>
        group switch
        {
            { Type: GroupType.NamespaceDeletion } =>
                $"namespace {group.Namespace} {(group.Terminating ? "is being deleted" : "deleted")}",
            { Causes: [var cause] } =>
                $"{cause.Resource} {(group.Namespace.Length > 0 ? group.Namespace + "/" : "")}{cause.Name}"
                    + (group.Terminating ? " is being deleted" : " deleted"),
            { Namespace.Length: > 0 } => $"namespace {group.Namespace}",
            { Kubernetes: true } => "cluster-scoped objects",
            { Prefix.IsEmpty: true } => "top-level keys",
            _ => ChangeFormat.Key(group.Prefix),
        };

    static string Counts(ChangeCounts counts)
    {
        (long Count, string Label)[] parts =
        [
            (counts.Deleted, "deleted"),
            (counts.Changed, "changed"),
            (counts.Created, "created"),
        ];
        return string.Join(", ", parts.Where(part => part.Count > 0).Select(part => $"{part.Count} {part.Label}"));
    }

    static long Total(ChangeCounts counts) => counts.Created + counts.Changed + counts.Deleted;
}
