using Google.Protobuf;
using Grpc.Core;
using Store.Agent;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.History.KubernetesApi;
using Store.Protocol;

namespace Store.History.KubernetesRestore;

/// <summary>Applies a plan once. The failure of one object does not stop the others.</summary>
sealed class RestoreRun(
    HistoryConnection connection,
    ApiServer server,
    ObjectRestorePlan plan,
    CancellationToken cancellation
)
{
    readonly ObjectWriter writer = new(server, plan.Request, cancellation);
    readonly Ownership ownership = new(
        server,
        plan.Objects.Select(OldUid).ToHashSet(StringComparer.Ordinal),
        plan.Request.User,
        cancellation
    );

    /// <summary>The written objects whose owners may come later in the plan.</summary>
    readonly List<(PlannedObject Planned, RestoredObject Restored, List<string> Notes)> owned = [];
    readonly HashSet<string?> failedUids = new(StringComparer.Ordinal),
        failedNamespaces = new(StringComparer.Ordinal);
    bool isUnreachable;

    public async IAsyncEnumerable<ObjectResult> ApplyAsync()
    {
        // This cannot wait for the volume's turn, because the deletion of its PVC may finish at any time. If it fails,
        // so does the rebinding, which reports the error.
        foreach (var volume in plan.Objects.Where(planned => planned.Action == ObjectAction.Rebind))
            await VolumeBindings.RetainAsync(server, volume, cancellation);
        foreach (var planned in plan.Objects.Where(planned => planned.IsWrite))
        {
            List<string> notes = [];
            var error = await TryAsync(() => WriteAsync(planned, notes));
            if (error is not null)
                RecordFailure(planned);
            if (owned is [] || !ReferenceEquals(owned[^1].Planned, planned))
                yield return Result(planned, error, notes);
        }
        foreach (var (planned, restored, notes) in owned)
            yield return Result(
                planned,
                await TryAsync(() => ownership.RestoreAsync(restored, failedUids, notes)),
                notes
            );
    }

    /// <summary>Returns the reason for a failure, or <c>null</c>.</summary>
    async Task<string?> WriteAsync(PlannedObject planned, List<string> notes)
    {
        if (failedNamespaces.Contains((planned.Claim ?? planned.Key).Namespace))
            return "not attempted, because its namespace was not restored";
        if (planned.Action == ObjectAction.Rebind)
            return await VolumeBindings.RebindAsync(server, planned, cancellation);
        if (planned.Action == ObjectAction.Replace && await HasChangedAsync(planned))
            return "it has changed since the plan was computed";
        var restored = await LoadAsync(planned);
        if (
            planned.Action == ObjectAction.Create
            && OmittedObjects.ReasonToSkip(planned.Key, restored.Resource) is { } reason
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
        if (!Ownership.HasOwners(restored))
            return await ownership.RestoreAsync(restored, failedUids, notes);
        owned.Add((planned, restored, notes));
        return null;
    }

    async Task<RestoredObject> LoadAsync(PlannedObject planned)
    {
        var (key, value) = (planned.Key, planned.Restored!);
        if (planned.Type is { } type)
            return RestoredObject.Read(key, type, value)!;
        type = await EncryptedValues.TypeOfAsync(new(server), key, cancellation)
            ?? throw new ConfigurationException("the API server does not serve its type");
        var resource = await new EncryptedValues(connection, cancellation).DecryptAsync(server, type, key, value);
        return RestoredObject.Mismatch(key, resource) is { } mismatch
            ? throw new ConfigurationException(mismatch)
            : new(key, type, resource);
    }

    /// <summary>Compares contents instead of revisions, because controllers update the status all the time.</summary>
    async Task<bool> HasChangedAsync(PlannedObject planned)
    {
        var current = (await new ObjectHistory(connection, cancellation).CurrentAsync(planned.Key))?.Value
            ?? ByteString.Empty;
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
        catch (Exception e) when (e is ConfigurationException or BackupException or RpcException)
        {
            return e.Message;
        }
    }

    void RecordFailure(PlannedObject planned)
    {
        if (planned.Action != ObjectAction.Create)
            return;
        if (OldUid(planned) is { } uid)
            failedUids.Add(uid);
        if (planned.Key.Resource.Directory == "namespaces")
            failedNamespaces.Add(planned.Key.Name);
    }

    static string? OldUid(PlannedObject planned) =>
        planned.Restored is { } value ? KubernetesObject.Read(value).Text("metadata", "uid") : null;

    static ObjectResult Result(PlannedObject planned, string? error, List<string> notes) =>
        new(
            planned,
            error is null ? null : ControlCharacters.Escape(error),
            [.. notes.Select(note => ControlCharacters.Escape(note))]
        );
}
