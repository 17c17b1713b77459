using System.CommandLine;
using Google.Protobuf;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Kubernetes.Undo;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store restore</c>.</summary>
static class UndoCommand
{
    const string Description = $"""
        Restore deleted or changed keys or Kubernetes objects to a point in time.

        For example:
          store restore /config/ --at 10m
          store restore --namespace shop
          store restore --namespace shop --resource deployment/web --at 10m
          store restore --namespace shop --resource deployment/web --previous
          store restore --resource crd/offers.shop.example

        The command prints its plan and prompts for confirmation before it writes.
        Kubernetes objects are restored through the API server. To write their keys directly, pass --raw.
        A deleted namespace, CRD or owner is restored with everything that Kubernetes deleted along with it.
        Without --at, the latest deletion of the namespace or object is undone, and existing objects are unchanged.
        Keys attached to a lease are never restored, because that could revive an expired lock or leader.
        {HistoryCommands.SyntaxHelp}
        """;

    static readonly Option<string> At = Vocabulary.At(
            "Point in time to restore to. Required, except with --previous or for a deleted namespace or object."
        ),
        Namespace =
            new("--namespace", "-n")
            {
                HelpName = "NAME",
                Description = "Restore this Kubernetes namespace and its objects.",
            },
        Until = Vocabulary.Until("With --only-deleted, skip the keys that were deleted after this point in time."),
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
        Previous = new("--previous") { Description = "Return one key or object to the version before its last edit." },
        Shallow =
            new("--shallow") { Description = "With --only-deleted, skip the keys that have a / after the prefix." },
        NoDependents =
            new("--no-dependents") { Description = "Skip the objects that were deleted along with the selected ones." },
        DeleteNew = new("--delete-new") { Description = "Delete keys that were created after the point in time." };

    static readonly Option[] ObjectOptions =
    [
        Namespace,
        Resources,
        NoDependents,
        KubeconfigOptions.User,
        Timeout,
        .. KubeconfigOptions.All,
    ];

    public static Command Create()
    {
        var command = new Command("restore", Description)
        {
            new Argument<string>("KEY") { Arity = ArgumentArity.ZeroOrOne },
            At,
            Previous,
            Until,
            OnlyDeleted,
            Shallow,
            DeleteNew,
            KeyUndoWorkflow.DryRun,
            Vocabulary.Yes,
            KeyUndoWorkflow.Raw,
            HistoryCommands.Prefix,
        };
        foreach (var option in ObjectOptions.Concat(ShadowLink.Options))
            command.Add(option);
        return command.WithAction(RunAsync, At);
    }

    static async Task<int> RunAsync(HistoryInvocation run)
    {
        if (run.Has(OnlyDeleted) && run.Has(DeleteNew))
            throw new ConfigurationException("--only-deleted and --delete-new are mutually exclusive");
        if (Array.Find<Option>([Until, Shallow], run.Parsed.IsSpecified) is { } filter)
            if (!run.Has(OnlyDeleted) || !run.Parsed.IsSpecified(At))
                throw new ConfigurationException($"{filter.Name} requires --at and --only-deleted");
        var objectOption = Array.Find(ObjectOptions, option => run.Parsed.GetResult(option) is { Implicit: false });
        if (objectOption is not null && run.Has(KeyUndoWorkflow.Raw))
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
            && !run.Has(Previous)
            && run.Keys.IsSingleKey
            && !run.Has(KeyUndoWorkflow.Raw)
            && KubernetesKey.Guess(run.Keys.Key.Span) is not null;
        var at = run.Has(Previous) ? await PreviousVersionAsync(run) : run.GetPointInTime(At);
        var until = run.GetPointInTime(Until);
        HashSet<ByteString>? selected = null;
        if (at is not null && (until is not null || run.Has(Shallow)))
            (selected, at) = await DeletedKeysUndo.FindAsync(run.Connection, run.Keys, at, until, run.Has(Shallow));
        return objectOption is not null || undoesDeletion
            ? await RestoreObjectsAsync(run, at, selected)
            : await RestoreKeysAsync(run, at, selected);
    }

    /// <summary>Returns <c>null</c> for --resource, whose key is known only after API discovery.</summary>
    static async Task<PointInTime?> PreviousVersionAsync(HistoryInvocation run)
    {
        if (run.Parsed.IsSpecified(At))
            throw new ConfigurationException("--previous and --at are mutually exclusive");
        if (run.Keys.IsSingleKey)
            return await Edits.PreviousVersionAsync(run.Connection, run.Keys.Key, ChangeFormat.Key(run.Keys.Key));
        return
            run.Parsed.GetValue(Resources) is [var only] && only.Split(',') is [var named] && named.Split('/') is [_, _]
            ? null
            : throw new ConfigurationException("--previous requires one key, or one object as --resource TYPE/NAME");
    }

    /// <param name="selected">The only keys to restore, or <c>null</c> for all keys in the range.</param>
    static Task<int> RestoreKeysAsync(HistoryInvocation run, PointInTime? at, HashSet<ByteString>? selected)
    {
        var request = new RestoreRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            To = at
                ?? throw new ConfigurationException(
                    "--at is required: specify a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z)."
                        + " To undo a deletion in Kubernetes, use --namespace or --resource"
                ),
            OnlyDeleted = run.Has(OnlyDeleted),
            DeleteNew = run.Has(DeleteNew),
            Raw = run.Has(KeyUndoWorkflow.Raw),
        };
        if (selected is not null)
        {
            var restore = new DeletedKeysUndo(run.Connection, request, selected);
            return new KeyUndoWorkflow(run, restoresAll: false, restore.SendAsync)
            {
                CountRevisions = () => restore.Revisions,
            }.RunAsync(_ => RestoreObjectsAsync(run, at, selected));
        }
        return new KeyUndoWorkflow(run, restoresAll: !request.OnlyDeleted, (step, planned) =>
        {
            request.DryRun = step == KeyUndoStep.Plan;
            request.CheckOnly = step == KeyUndoStep.Check;
            request.PlannedRevision = planned;
            return run.Connection.RestoreAsync(request);
        }).RunAsync(_ => RestoreObjectsAsync(run, request.To, selected: null), () => FirstObjectAsync(run));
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

    static Task<int> RestoreObjectsAsync(HistoryInvocation run, PointInTime? to, HashSet<ByteString>? selected)
    {
        if (run.Has(DeleteNew))
            throw new ConfigurationException("--delete-new does not apply to Kubernetes objects; use kubectl delete");
        if (selected is { Count: 0 })
            throw new ConfigurationException("no selected key was deleted in that period");
        IEnumerable<ByteString> keys = selected ?? (run.Keys.IsSingleKey ? [run.Keys.Bytes] : []);
        var request = new ObjectUndoRequest
        {
            To = to,
            SelectsPreviousVersion = to is null && run.Has(Previous),
            Keys = [.. keys.Select(key => key.ToStringUtf8())],
            KeyPrefix = run.Keys.IsSingleKey ? "" : run.Keys.Bytes.ToStringUtf8(),
            Namespace = run.Parsed.GetValue(Namespace),
            Resources = run.Parsed.GetValue(Resources) ?? [],
            OnlyDeleted = run.Has(OnlyDeleted),
            SkipsDependents = run.Has(NoDependents),
            User = run.Parsed.GetValue(KubeconfigOptions.User),
        };
        if (run.Parsed.GetValue(Timeout) is { } text)
            request = request with
            {
                Timeout = GoDuration.Parse(text)
                    ?? throw new ConfigurationException($"--timeout must be a duration such as 90s, not '{text}'"),
            };
        return new ObjectUndoWorkflow(run).RunAsync(request);
    }
}
