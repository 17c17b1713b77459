using Google.Protobuf;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.KubernetesApi;
using Store.Client;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.State.History;

namespace Store.Cli.KubernetesRestore;

/// <summary>
/// Applies a plan once. A failure stops a namespace only if it affects the Namespace or one of its restrictions.
/// </summary>
sealed class RestoreRun(
    MemberConnection connection,
    ApiServer server,
    ObjectRestorePlan plan,
    CancellationToken cancellation
)
{
    readonly ObjectWriter writer = new(server, plan.Request, cancellation);
    readonly ObjectHistory history = new(connection, cancellation);
    readonly PlannedOwners owners = new();

    /// <summary>The written objects whose owners may come later in the plan.</summary>
    readonly List<(PlannedObject Planned, RestoredObject Restored, List<string> Notes)> owned = [];

    /// <summary>The object that stopped each namespace.</summary>
    readonly Dictionary<string, KubernetesKey> stopped = new(StringComparer.Ordinal);
    bool isUnreachable;

    public async IAsyncEnumerable<ObjectResult> ApplyAsync()
    {
        var ownership = new Ownership(server, owners, plan.Request.User, cancellation);
        foreach (var planned in plan.Objects.Where(planned => planned.Restored is not null))
            owners.Add(planned.Key, KubernetesObject.Read(planned.Restored!));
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
                yield return Result(planned, error, notes);
        }
        foreach (var (planned, restored, notes) in owned)
            yield return Result(planned, await TryAsync(() => ownership.RestoreAsync(restored, notes)), notes);
    }

    /// <summary>Returns the reason for a failure, or <c>null</c>.</summary>
    async Task<string?> WriteAsync(PlannedObject planned, Ownership ownership, List<string> notes)
    {
        if (
            stopped.TryGetValue((planned.Claim ?? planned.Key).Namespace ?? "", out var cause)
            && (cause.Namespace is null || !RestoreOrder.IsRestriction(planned.Key))
        )
            return $"not attempted, because {ObjectText.Title(cause)} was not restored";
        if (planned.Action == ObjectAction.Rebind)
            return await VolumeBindings.RebindAsync(server, planned, cancellation);
        if (planned.Action == ObjectAction.Replace && await HasChangedAsync(planned))
            return "it has changed since the plan was computed";
        var restored = await LoadAsync(planned);
        if (
            planned is { Action: ObjectAction.Create, Type: null }
            && await OmittedObjects.ReasonToSkipAsync(history, planned.Key, restored.Resource, plan.To.Revision)
                is { } reason
        )
        {
            notes.Add($"skipped, because {reason}");
            return null;
        }
        if (planned.Action != ObjectAction.Finish)
        {
            var outcome =
                planned.Action == ObjectAction.Create
                    ? await writer.CreateAsync(restored, planned.DropsVolume, notes)
                    : await writer.ReplaceAsync(restored);
            isUnreachable = outcome.Response.Status == default;
            notes.AddRange(outcome.Response.Warnings);
            if (!outcome.IsOwn)
                return outcome.Error;
        }
        // The quota is still marked as unfinished here, so a later run waits for it too.
        if (
            planned.Key.Resource.Directory == RestoreOrder.Quotas
            && await writer.AwaitQuotaAsync(restored) is { } error
        )
            return error;
        if (!Ownership.HasOwners(restored))
            return await ownership.RestoreAsync(restored, notes);
        owned.Add((planned, restored, notes));
        return null;
    }

    async Task<RestoredObject> LoadAsync(PlannedObject planned)
    {
        var key = planned.Key;
        var value = planned.Restored!;
        if (planned.Type is { } type)
            return RestoredObject.Read(key, type, value)!;
        type = await EncryptedValues.TypeOfAsync(new(server), key, cancellation)
            ?? throw new ConfigurationException("the API server does not serve its type");
        var resource = await new EncryptedValues(connection, cancellation).DecryptAsync(server, type, key, value);
        owners.Add(key, resource);
        return RestoredObject.Mismatch(key, resource) is { } mismatch
            ? throw new ConfigurationException(mismatch)
            : new(key, type, resource);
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
        owners.AddMissing(key);
        if (RestoreOrder.IsRestriction(key))
            stopped.TryAdd(key.Namespace!, key);
        else if (key.Resource.Directory == "namespaces" && planned.Action == ObjectAction.Create)
            stopped[key.Name] = key;
    }

    static ObjectResult Result(PlannedObject planned, string? error, List<string> notes) =>
        new(
            planned,
            error is null ? null : ControlCharacters.Escape(error),
            [.. notes.Select(note => ControlCharacters.Escape(note))]
        );
}
