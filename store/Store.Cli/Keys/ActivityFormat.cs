using Store.Cli.Output;
using Store.Cli.Suggestions;
using Store.Protocol;
using Store.Protocol.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.Cli.Keys;

/// <summary>Prints groups of changes for <c>store history --summary</c>.</summary>
static class ActivityFormat
{
    const int MaxResources = 6;

    /// <summary>Prints the groups of a range, newest first.</summary>
    /// <param name="request">The first page. Its limit is the number of groups to print.</param>
    public static async Task<int> PrintAsync(HistoryInvocation run, ActivityRequest request)
    {
        var remaining = request.Limit;
        do
        {
            var responses = await run.Connection.ActivityAsync(request).ToListAsync();
            var groups = responses.SelectMany(response => response.Groups).ToList();
            if (run.IsJson)
                responses.ForEach(run.WriteJson);
            else
                groups.SelectMany(group => Describe(group, run)).ToList().ForEach(run.Out.WriteLine);
            request.UntilRevision = responses[0].NextRevision;
            remaining = remaining - groups.Count;
            if (request.UntilRevision == 0 && responses[0].RequiredRole is { Length: > 0 } role)
                await run.Error.WriteLineAsync($"Compacted history was not searched; it requires the role {role}.");
        } while (request.UntilRevision > 0 && remaining > 0);
        if (request.UntilRevision > 0)
            await run.Error.WriteLineAsync($"More changes exist. Use --limit {2 * request.Limit} to list more.");
        else if (remaining == request.Limit)
            await run.Error.WriteLineAsync(
                "No changes found in the member's history. To search the backups, run:"
                    + $" {run.Commands.History(run.Keys, "--since 3d")}"
            );
        return 0;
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
