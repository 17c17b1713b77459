using Store.Cli.KubernetesRestore;
using Store.Cli.Output;
using Store.Protocol;
using Store.Protocol.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.Cli.Keys;

/// <summary>Prints groups of changes for <c>store history --summary</c>.</summary>
static class ActivityFormat
{
    const int MaxResources = 6,
        MaxSelectors = 8;

    const string LaterVersions =
        "That revision lacks the last versions of some keys. To list them, run 'store history KEY --deleted'.";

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
                groups.ForEach(group =>
                    run.Out.WriteLine(ControlCharacters.Escape(Describe(group, run.Keys.Name), kept: "\n"))
                );
            request.UntilRevision = responses[0].NextRevision;
            remaining = remaining - groups.Count;
            if (request.UntilRevision == 0 && responses[0].RequiredRole is { Length: > 0 } role)
                await run.Error.WriteLineAsync($"Compacted history was not searched; it requires the role {role}.");
        } while (request.UntilRevision > 0 && remaining > 0);
        if (request.UntilRevision > 0)
            await run.Error.WriteLineAsync($"More changes exist. Use --limit {2 * request.Limit} to list more.");
        else if (remaining == request.Limit)
            await run.Error.WriteLineAsync(
                "No changes found in the member's history. To search the backups, run 'store history KEY --since 3d'."
            );
        return 0;
    }

    /// <param name="range">The key or prefix that was searched.</param>
    static string Describe(ChangeGroup group, string range)
    {
        var resources = group.Resources.Select(each => $"{Total(each.Counts)} {each.Resource}").ToList();
        var types = string.Join(", ", resources.Take(MaxResources)) + (resources.Count > MaxResources ? ", ..." : "");
        var line =
            $"{TimeFormat.Format(group.LastTimeMs)}  {Subject(group)}: {(group.Truncated ? "at least " : "")}"
            + $"{Counts(group.Counts)}{(types.Length > 0 ? $" ({types})" : "")}";
        return group.Restorable > 0 || group.Terminating
            ? $"{line}\n  To undo: store restore {string.Join(' ', Selection(group, range))}"
                + $" --at {group.RestoreRevision} --only-deleted"
                + (group.HasLaterVersions ? $"\n  {LaterVersions}" : "")
            : line;
    }

    static IEnumerable<string> Selection(ChangeGroup group, string range)
    {
        if (!group.Kubernetes)
            // The common directory can be wider than the range that the user may read.
            return group is { Counts.Deleted: 1, Members: [var only] }
                ? [ShellQuoting.Quote(only.Key)]
                :
                [
                    group.Prefix.Length >= range.Length ? ShellQuoting.Quote(group.Prefix) : ShellQuoting.Quote(range),
                    "--prefix",
                ];
        var selectors = group.Causes.Count <= MaxSelectors ? group.Causes : [];
        return
        [
            ShellQuoting.Quote(group.Prefix),
            .. group.Namespace.Length > 0 ? ["--namespace", ShellQuoting.Quote(group.Namespace)] : (string[])[],
            .. selectors.Select(cause => "--resource " + ShellQuoting.Quote($"{cause.Resource}/{cause.Name}")),
        ];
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
