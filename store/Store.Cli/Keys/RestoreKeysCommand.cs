using System.CommandLine;
using Store.Cli.Connections;
using Store.Cli.KubernetesApi;
using Store.Cli.KubernetesRestore;
using Store.Cli.Options;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store restore</c>.</summary>
static class RestoreKeysCommand
{
    const string Description = $"""
        Restore deleted or changed keys or Kubernetes objects to a point in time.

        For example:
          store restore /config/ --at 10m
          store restore --namespace shop
          store restore --namespace shop --resource deployment/web --at 10m
          store restore --resource crd/offers.shop.example

        The command prints its plan and prompts for confirmation before it writes.
        Kubernetes objects are restored through the API server. To write their keys directly, pass --raw.
        A deleted namespace, CRD or owner is restored with everything that Kubernetes deleted along with it.
        Without --at, the latest deletion of the namespace or object is undone, and existing objects are unchanged.
        Keys attached to a lease are never restored, because that could revive an expired lock or leader.
        {HistoryCommands.SyntaxHelp}
        """;

    static readonly Option<string> At = Vocabulary.At(
            "Point in time to restore to. Required, except to undo the deletion of a namespace or object."
        ),
        Namespace =
            new("--namespace", "-n")
            {
                HelpName = "NAME",
                Description = "Restore this Kubernetes namespace and its objects.",
            },
        As = new("--as") { HelpName = "USER", Description = "Write namespaced objects as this Kubernetes user." },
        Timeout =
            new("--timeout")
            {
                HelpName = "DURATION",
                Description = "Time to wait for terminating objects to disappear (default: 5m).",
            };

    static readonly Option<string[]> Resources = new("--resource")
    {
        HelpName = "TYPE[/NAME]",
        Description = "Restore these Kubernetes objects, named as in kubectl: secrets or deploy/web. Can be repeated.",
    };

    static readonly Option<bool> OnlyDeleted = new("--only-deleted") { Description = "Leave existing keys unchanged." },
        NoDependents =
            new("--no-dependents") { Description = "Skip the objects that were deleted along with the selected ones." },
        DeleteNew = new("--delete-new") { Description = "Delete keys that were created after the point in time." };

    static readonly Option[] ObjectOptions =
    [
        Namespace,
        Resources,
        NoDependents,
        As,
        Timeout,
        .. Kubeconfig.Options,
        .. ShadowLink.Options,
    ];

    public static Command Create()
    {
        var command = new Command("restore", Description)
        {
            new Argument<string>("KEY") { Arity = ArgumentArity.ZeroOrOne },
            At,
            OnlyDeleted,
            DeleteNew,
            RestoreWorkflow.DryRun,
            Vocabulary.Yes,
            RestoreWorkflow.Raw,
            HistoryCommands.Prefix,
        };
        foreach (var option in ObjectOptions)
            command.Add(option);
        return command.WithAction(RunAsync, At);
    }

    static Task<int> RunAsync(HistoryInvocation run)
    {
        if (run.Has(OnlyDeleted) && run.Has(DeleteNew))
            throw new ConfigurationException("--only-deleted and --delete-new are mutually exclusive");
        var objectOption = Array.Find(ObjectOptions, option => run.Parsed.GetResult(option) is { Implicit: false });
        if (objectOption is not null && run.Has(RestoreWorkflow.Raw))
            throw new ConfigurationException(
                $"{objectOption.Name} cannot be used with --raw, which writes keys instead of objects; specify a key"
                    + " prefix instead, for example 'store restore PREFIX/secrets/NAMESPACE/ --only-deleted --raw'"
            );
        var hasFilter = run.Parsed.GetValue(Namespace) is not null || run.Parsed.GetValue(Resources) is [_, ..];
        if (run.Keys is { Name: "", HasPrefixFlag: false } && !hasFilter)
            throw new ConfigurationException(
                "specify the key to restore, or --namespace; to restore all keys, use \"\" with --prefix"
            );
        var undoesDeletion =
            run.Parsed.GetValue(At) is null
            && run.Keys.IsSingleKey
            && !run.Has(RestoreWorkflow.Raw)
            && KubernetesKey.Guess(run.Keys.Key.Span) is not null;
        return objectOption is not null || undoesDeletion
            ? RestoreObjectsAsync(run, run.GetPointInTime(At))
            : RestoreKeysAsync(run);
    }

    static Task<int> RestoreKeysAsync(HistoryInvocation run)
    {
        var request = new RestoreRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            To = run.GetPointInTime(At)
                ?? throw new ConfigurationException(
                    "--at is required: specify a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z)."
                        + " To undo a deletion in Kubernetes, use --namespace or --resource"
                ),
            OnlyDeleted = run.Has(OnlyDeleted),
            DeleteNew = run.Has(DeleteNew),
            Raw = run.Has(RestoreWorkflow.Raw),
        };
        return new RestoreWorkflow(run, restoresAll: !request.OnlyDeleted, (step, planned) =>
        {
            request.DryRun = step == RestoreStep.Plan;
            request.CheckOnly = step == RestoreStep.Check;
            request.PlannedRevision = planned;
            return run.Connection.RestoreAsync(request);
        }).RunAsync(_ => RestoreObjectsAsync(run, request.To), () => FirstObjectAsync(run));
    }

    static async Task<KubernetesKey?> FirstObjectAsync(HistoryInvocation run)
    {
        var first = await run.Connection.RangeAsync(
            new()
            {
                Key = run.Keys.Key,
                RangeEnd = run.Keys.RangeEnd,
                Limit = 1,
                // A standby serves plans, but no linearizable reads.
                Serializable = true,
            },
            CancellationToken.None
        );
        return first.Kvs is [var stored] ? KubernetesKey.Of(stored.Key.Span, stored.Value.Span) : null;
    }

    static Task<int> RestoreObjectsAsync(HistoryInvocation run, PointInTime? to)
    {
        if (run.Has(DeleteNew))
            throw new ConfigurationException("--delete-new does not apply to Kubernetes objects; use kubectl delete");
        var request = new ObjectRestoreRequest
        {
            To = to,
            Keys = run.Keys.IsSingleKey ? [run.Keys.Name] : [],
            KeyPrefix = run.Keys.IsSingleKey ? "" : run.Keys.Name,
            Namespace = run.Parsed.GetValue(Namespace),
            Resources = run.Parsed.GetValue(Resources) ?? [],
            OnlyDeleted = run.Has(OnlyDeleted),
            SkipsDependents = run.Has(NoDependents),
            User = run.Parsed.GetValue(As),
        };
        if (run.Parsed.GetValue(Timeout) is { } text)
            request = request with
            {
                Timeout = GoDuration.Parse(text)
                    ?? throw new ConfigurationException($"--timeout must be a duration such as 90s, not '{text}'"),
            };
        return new ObjectRestoreWorkflow(run).RunAsync(request);
    }
}
