using Google.Protobuf;
using Grpc.Core;
using Store.Client;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Applies a plan once. A failure stops a namespace only if it affects the Namespace or one of its restrictions.
/// </summary>
sealed class ObjectUndoRun(
    IObjectStorage connection,
    IUndoCommands commands,
    ApiServer server,
    ObjectUndoPlan plan,
    UndoControl control,
    CancellationToken cancellation
)
{
    readonly ObjectWriter writer = new(server, plan.Request, control, cancellation);
    readonly ObjectHistory history = new(connection, cancellation);
    readonly EncryptedValues encrypted = new(connection, server, cancellation);
    readonly OwnerIndex owners = new(),
        missing = new();
    readonly HashSet<KubernetesKey> skipped = [];

    /// <summary>Owners stay unfinished until the adoptions are done, so that a later run plans those again.</summary>
    readonly bool hasAdoptions = plan.Objects.Any(planned => planned.Action == ObjectAction.Adopt);

    /// <summary>The written objects whose owners may come later in the plan.</summary>
    readonly List<(PlannedObject Planned, EarlierObject Restored, List<string> Notes)> owned = [];

    /// <summary>The object that stopped each namespace.</summary>
    readonly Dictionary<string, KubernetesKey> stopped = new(StringComparer.Ordinal);
    bool isUnreachable;

    public async IAsyncEnumerable<ObjectResult> ApplyAsync()
    {
        var ownership = new Ownership(server, owners, missing, plan.Request.User, cancellation);
        foreach (var planned in plan.Objects.Where(planned => planned.Restored is not null))
            owners.Add(planned.Key, ObjectMetadata.Read(planned.Restored!)?.Uid);
        foreach (var planned in plan.Objects.Where(planned => planned.Action == ObjectAction.Unrestorable))
            RecordFailure(planned);
        // This cannot wait for the volume's turn, because the deletion of its PVC may finish at any time. If it fails,
        // so does the rebinding, which reports the error.
        foreach (var volume in plan.Objects.Where(planned => planned.Action == ObjectAction.Rebind))
            await VolumeBindings.RetainAsync(server, volume, cancellation);
        foreach (var planned in plan.Objects.Where(planned => planned.IsWrite))
        {
            List<string> notes = [];
            var error = await TryAsync(() => WriteAsync(planned, ownership, notes));
            if (error is not null)
                RecordFailure(planned);
            if (owned is [] || !ReferenceEquals(owned[^1].Planned, planned))
                yield return Result(planned, error, notes) with
                {
                    IsCanceled = error is not null && control.Stop.IsCancellationRequested,
                };
        }
        foreach (var (planned, restored, notes) in owned.OrderBy(each => each.Planned.Action != ObjectAction.Adopt))
        {
            var isAdoption = planned.Action == ObjectAction.Adopt;
            yield return Result(
                planned,
                await TryAsync(() => ownership.RestoreAsync(restored, isAdoption, notes)),
                notes
            );
        }
    }

    /// <summary>Returns the reason for a failure, or <c>null</c>.</summary>
    async Task<string?> WriteAsync(PlannedObject planned, Ownership ownership, List<string> notes)
    {
        if (control.Stop.IsCancellationRequested)
            return "not attempted, because the restore was canceled";
        if (
            stopped.TryGetValue((planned.Claim ?? planned.Key).Namespace ?? "", out var cause)
            && (cause.Namespace is null || !ObjectUndoOrder.IsRestriction(planned.Key))
        )
            return $"not attempted, because {ObjectText.Title(cause)} was not restored";
        if (planned.Action == ObjectAction.Rebind)
            return await VolumeBindings.RebindAsync(server, planned, cancellation);
        if (planned.Action == ObjectAction.Replace && await HasChangedAsync(planned))
            return "it has changed since the plan was computed";
        var restored = await LoadAsync(planned);
        if (planned.Action == ObjectAction.Cancel)
            return await new PendingDeletions(connection, server, cancellation).CancelAsync(
                restored,
                planned.Stored!,
                plan.Request.User
            );
        if (await ReasonToSkipAsync(planned, restored) is { } reason)
        {
            notes.Add(reason);
            skipped.Add(planned.Key);
            return null;
        }
        if (planned.IsCreation)
            restored = await BeforeUninstallAsync(restored);
        if (await WasLosingDependentsAsync(planned, restored))
            return "its deletion had already begun at this revision, so its dependents would be missing; run:"
                + $" {commands.UndoDeletion(planned.Key)}";
        if (planned.IsCreation || planned.Action == ObjectAction.Replace)
        {
            var outcome = planned.IsCreation
                ? await writer.CreateAsync(restored, planned, notes)
                : await writer.ReplaceAsync(restored);
            isUnreachable = outcome.Response.Status == default;
            notes.AddRange(outcome.Response.Warnings);
            if (!outcome.IsOwn)
                return outcome.Error;
        }
        // The quota is still marked as unfinished here, so a later run waits for it too.
        if (
            planned.Key.Resource.Directory == ObjectUndoOrder.Quotas
            && await writer.AwaitQuotaAsync(restored) is { } error
        )
            return error;
        if (!Ownership.ReferencesOf(restored).Any() && !hasAdoptions)
            return await ownership.RestoreAsync(restored, isAdoption: false, notes);
        owned.Add((planned, restored, notes));
        return null;
    }

    /// <summary>Makes the decisions that the plan could not make, because it could not decrypt an object.</summary>
    async Task<string?> ReasonToSkipAsync(PlannedObject planned, EarlierObject restored) =>
        planned.Action == ObjectAction.Check
        && !Ownership
            .ReferencesOf(restored)
            .Any(owner => owners.Find(owner, planned.Key) is { } key && !skipped.Contains(key))
            ? "it does not belong to a restored object"
        : planned is { IsCreation: true, Type: null }
            ? await OmittedObjects.ReasonToSkipAsync(history, planned.Key, restored.Resource, plan.To.Revision)
        : null;

    /// <summary>
    /// Returns whether the garbage collector was handling an encrypted owner's dependents, and an earlier point in time
    /// would avoid that. The summary cannot see the start of such a deletion, so it suggests a later one.
    /// </summary>
    async Task<bool> WasLosingDependentsAsync(PlannedObject planned, EarlierObject restored) =>
        planned.IsEncryptedCreation
        && restored.Resource.IsTerminating()
        && restored.Resource.Items("metadata", "finalizers").Any(name => $"{name}" is "orphan" or "foregroundDeletion")
        && await history.UpdatesAsync(planned.Key, plan.To.Revision).AnyAsync(cancellation);

    async Task<EarlierObject> LoadAsync(PlannedObject planned)
    {
        if (planned.Type is { } type)
            return EarlierObject.Read(planned.Key, type, planned.Restored!)!;
        var restored = await encrypted.DecryptAsync(planned.Key, planned.Restored!);
        owners.Add(planned.Key, restored.Resource.Text("metadata", "uid"));
        return restored;
    }

    /// <summary>The console applies a plan without correcting it, and Helm cannot use a marked record.</summary>
    async Task<EarlierObject> BeforeUninstallAsync(EarlierObject restored)
    {
        var key = restored.Key;
        if (!HelmRecord.IsUninstalling(key, restored.Resource))
            return restored;
        var marks = new DeletionMarks(history, encrypted, mayWrite: true);
        var (version, _) = await marks.BeforeAsync(key, restored.Resource, plan.To.Revision);
        return version is null || EarlierObject.Mismatch(key, version) is not null
            ? throw new ConfigurationException("Helm was uninstalling the release, and no earlier version is readable")
            : new(key, restored.Type, version);
    }

    /// <summary>Compares contents instead of revisions, because controllers update the status all the time.</summary>
    async Task<bool> HasChangedAsync(PlannedObject planned)
    {
        var current = (await history.CurrentAsync(planned.Key))?.Value ?? ByteString.Empty;
        return current != planned.Current
            && !(
                KubernetesObject.Read(current) is { } now
                && KubernetesObject.Read(planned.Current!) is { } then
                && ServerManagedFields.AreEquivalent(planned.Key, then, now)
            );
    }

    async Task<string?> TryAsync(Func<Task<string?>> step)
    {
        try
        {
            return isUnreachable ? "not attempted, because the API server is unreachable" : await step();
        }
        catch (Exception e) when (e is ConfigurationException or ClientException or RpcException)
        {
            return e.Message;
        }
    }

    void RecordFailure(PlannedObject planned)
    {
        var key = planned.Key;
        missing.Add(key, uid: null);
        if (ObjectUndoOrder.IsRestriction(key))
            stopped.TryAdd(key.Namespace!, key);
        else if (key.Resource.Directory == "namespaces" && planned.Action == ObjectAction.Create)
            stopped[key.Name] = key;
    }

    ObjectResult Result(PlannedObject planned, string? error, List<string> notes) =>
        new(
            planned,
            error is null ? null : ControlCharacters.Escape(error),
            [.. notes.Select(note => ControlCharacters.Escape(note))]
        )
        {
            IsSkipped = skipped.Contains(planned.Key),
        };
}
