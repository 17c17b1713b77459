using System.CommandLine;
using Store.History.KubernetesRestore;
using Store.Protocol;
using Store.Protocol.History;
using Store.State;

namespace Store.History.Cli;

/// <summary>Implements <c>store restore</c>.</summary>
static class RestoreKeysCommand
{
    const string Description = $"""
        Restore deleted or changed keys to a point in time.

        For example:
          store restore /config/ --to 10m
          store restore /registry/ --to 10m --namespace shop | kubectl apply -f -

        The command prints its plan and prompts for confirmation before it writes.
        Kubernetes objects (/registry/) are only printed as manifests. To write them directly, pass --raw.
        Keys attached to a lease are never restored, because that could revive an expired lock or leader.
        {HistoryCommands.SyntaxHelp}
        """;

    static readonly Option<string> To = HistoryCommands.CreatePointInTimeOption(
            "--to",
            "--at",
            "Point in time to restore to. Required."
        ),
        Namespace = new("--namespace") { HelpName = "NAME", Description = "Print only objects in this namespace." };

    static readonly Option<bool> OnlyDeleted = new("--only-deleted") { Description = "Leave existing keys unchanged." },
        DeleteNew = new("--delete-new") { Description = "Delete keys that were created after the point in time." },
        Children = new("--children") { Description = "Also print objects that a controller would recreate." };

    public static Command Create() =>
        new Command("restore", Description)
        {
            new Argument<string>("KEY"),
            To,
            OnlyDeleted,
            DeleteNew,
            RestoreWorkflow.DryRun,
            RestoreWorkflow.Yes,
            RestoreWorkflow.Raw,
            Namespace,
            Children,
            HistoryCommands.Prefix,
        }.WithAction(RunAsync, To);

    static Task<int> RunAsync(HistoryInvocation run)
    {
        var request = new RestoreRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            To = run.GetRequiredPointInTime(To),
            OnlyDeleted = run.Has(OnlyDeleted),
            DeleteNew = run.Has(DeleteNew),
            Raw = run.Has(RestoreWorkflow.Raw),
        };
        if (run.Keys is { Name: "", HasPrefixFlag: false })
            throw new ConfigurationException("specify the key to restore; to restore all keys, use \"\" with --prefix");
        if (request is { OnlyDeleted: true, DeleteNew: true })
            throw new ConfigurationException("--only-deleted and --delete-new are mutually exclusive");
        var namespaceName = run.Parsed.GetValue(Namespace);
        if (!request.Raw && run.Keys.Name.StartsWith(KubernetesKey.DefaultPrefix, StringComparison.Ordinal))
            return PrintManifestsAsync(run, request, namespaceName);
        if (namespaceName is not null)
            throw new ConfigurationException(
                request.Raw
                    ? $"--namespace cannot be used with --raw, which writes keys instead of objects; specify a key"
                        + $" prefix in that namespace instead, for example 'store restore"
                        + $" /registry/secrets/{namespaceName}/ --only-deleted --raw'"
                    : "--namespace applies only to Kubernetes objects; specify /registry/ or a prefix under it"
            );
        return new RestoreWorkflow(run, restoresAll: !request.OnlyDeleted, planned =>
        {
            (request.PlannedRevision, request.DryRun) = (planned ?? 0, planned is null);
            return run.Connection.RestoreAsync(request);
        }).RunAsync();
    }

    static async Task<int> PrintManifestsAsync(HistoryInvocation run, RestoreRequest request, string? namespaceName)
    {
        var filter = new ObjectFilter(run.Keys, namespaceName, request.OnlyDeleted, run.Has(Children));
        var printer = new ManifestPrinter(run.Connection, filter, request, run.Out, run.Error);
        var exitCode = await printer.PrintAsync();
        if (printer.IsEmpty && await KeySuggestions.SuggestTenantUserAsync(run) is { Length: > 0 } suggestion)
            await run.Error.WriteLineAsync(suggestion.TrimStart());
        return exitCode;
    }
}
