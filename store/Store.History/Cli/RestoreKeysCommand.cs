using System.CommandLine;
using Store.History.KubernetesRestore;
using Store.Protocol;
using Store.Protocol.History;
using Store.State;

namespace Store.History.Cli;

/// <summary>`store restore`.</summary>
static class RestoreKeysCommand
{
    const string Description = $"""
        Restore deleted or changed keys to a point in time.

        For example:
          store restore /config/ --to 10m
          store restore /registry/ --to 10m --namespace shop | kubectl apply -f -

        The command prints its plan and asks for confirmation before it writes.
        For Kubernetes objects (/registry/) it prints manifests and writes nothing, unless --raw is given.
        Keys with a lease are never restored, because that would revive a dead lock holder or leader.
        {HistoryCommands.SyntaxHelp}
        """;

    static readonly Option<string> To = HistoryCommands.When("--to", "--at", "The point in time. Required."),
        Namespace = new("--namespace") { HelpName = "NAME", Description = "Print only objects in this namespace." };

    static readonly Option<bool> OnlyDeleted = new("--only-deleted") { Description = "Leave existing keys unchanged." },
        DeleteNew = new("--delete-new") { Description = "Delete keys that were created later." },
        Children = new("--children") { Description = "Also print objects that their controller recreates." };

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
        }.Runs(RunAsync, To);

    static Task<int> RunAsync(HistoryInvocation run)
    {
        var request = new RestoreRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            To = run.RequiredWhen(To),
            OnlyDeleted = run.Has(OnlyDeleted),
            DeleteNew = run.Has(DeleteNew),
            Raw = run.Has(RestoreWorkflow.Raw),
        };
        if (run.Keys is { Name: "", HasPrefixFlag: false })
            throw new ConfigurationException("name what to restore; \"\" with --prefix stands for all keys");
        if (request is { OnlyDeleted: true, DeleteNew: true })
            throw new ConfigurationException("--only-deleted and --delete-new do not go together");
        var namespaceName = run.Parsed.GetValue(Namespace);
        if (!request.Raw && KubernetesKeys.Contains(request.Key.Span))
        {
            var filter = new ObjectFilter(run.Keys, namespaceName, request.OnlyDeleted, run.Has(Children));
            return new ManifestPrinter(run.Connection, filter, request, run.Out, run.Error).PrintAsync();
        }
        if (namespaceName is not null)
            throw new ConfigurationException(
                request.Raw
                    ? "--namespace has no effect on keys, and --raw writes keys; name a folder of that namespace"
                        + $" instead, such as /registry/secrets/{namespaceName}/ --only-deleted --raw"
                    : "--namespace has an effect on objects of a Kubernetes alone: name /registry/, or a folder"
                        + " below it"
            );
        return new RestoreWorkflow(run, restoresAll: !request.OnlyDeleted, planned =>
        {
            (request.PlannedRevision, request.DryRun) = (planned ?? 0, planned is null);
            return run.Connection.RestoreAsync(request);
        }).RunAsync();
    }
}
