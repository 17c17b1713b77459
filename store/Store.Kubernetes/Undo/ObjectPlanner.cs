using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Decides what happens to each selected object, and adds the Namespaces, CRDs and PersistentVolumes that the objects
/// need. The plan depends only on the current state, so running a restore again continues it.
/// </summary>
/// <param name="revision">The revision to restore to.</param>
sealed class ObjectPlanner(
    ObjectHistory history,
    ApiServer server,
    EncryptedValues encrypted,
    long revision,
    ObjectUndoRequest request,
    IUndoCommands commands,
    CancellationToken cancellation
)
{
    readonly ApiDiscovery discovery = new(server);
    readonly Dictionary<KubernetesKey, PlannedObject> planned = [];
    readonly Dictionary<KubernetesKey, ByteString?> dependencies = [];

    VolumePlanner Volumes => field ??= new(history, encrypted, revision, planned, AddAsync);

    public async Task<List<PlannedObject>> PlanAsync(List<ObjectVersions> objects)
    {
        foreach (var versions in objects)
            if (!planned.ContainsKey(versions.Key))
                await AddAsync(versions);
        var survivors = objects.Where(each => !each.IsDeleted).Select(each => planned.GetValueOrDefault(each.Key));
        foreach (var adoption in Adoptions.Plan(planned.Values, survivors.OfType<PlannedObject>()).ToList())
            planned[adoption.Key] = await WithTypeAsync(adoption, KubernetesObject.Read(adoption.Restored!));
        foreach (var claim in planned.Values.Where(VolumeBindings.IsClaim).ToList())
            await Volumes.BindAsync(claim);
        return
        [
            .. ObjectUndoOrder
                .Sort(planned.Values)
                .Select(each => each with { Notes = [.. each.Notes.Select(note => ControlCharacters.Escape(note))] }),
        ];
    }

    bool IsUnwanted(ObjectVersions versions) => request.SkipsDependents && versions.Cause is not null;

    bool KeepsExisting(ObjectVersions versions) =>
        request.OnlyDeleted || request.To is null || versions.Cause is not null;

    async Task AddAsync(ObjectVersions versions)
    {
        var key = versions.Key;
        if (OmittedObjects.IsRuntimeState(key, versions.Restored))
        {
            if (versions.IsDeleted || versions.IsUnchanged || !KeepsExisting(versions))
                planned[key] = new(key, ObjectAction.Omit, []);
            return;
        }
        var wasTerminating = ObjectHistory.IsTerminating(versions.Restored);
        var stored = wasTerminating
            ? (await history.DeletionAsync(key, revision))?.Before.Value ?? versions.Restored
            : versions.Restored;
        var decryption = KubernetesObject.IsEncrypted(stored) ? await encrypted.ReadAsync(versions, revision) : new();
        versions = versions with { Restored = decryption.Value ?? stored };
        var decision =
            IsUnwanted(versions) && !versions.IsRecreated
                ? new(
                    key,
                    ObjectAction.Skip,
                    [$"it {(versions.IsPresumed ? "may belong" : "belongs")} to {ObjectText.Title(versions.Cause!)}"]
                )
                : await DecideAsync(versions);
        planned[key] = Qualify(decision, versions, decryption, wasTerminating) with
        {
            Restored = versions.Restored,
            Stored = stored,
            Current = versions.Current,
        };
    }

    static PlannedObject Qualify(
        PlannedObject decision,
        ObjectVersions versions,
        Decryption decryption,
        bool wasTerminating
    ) =>
        !decision.IsWrite ? decision
        : decryption.Rejection is { } rejection ? new(versions.Key, ObjectAction.Unrestorable, [rejection])
        : versions.IsPresumed && decision.Action == ObjectAction.Create
            ? decision with
            {
                Action = ObjectAction.Check,
                Notes = [.. decision.Notes, "created only if its owner is restored"],
            }
        : wasTerminating
            ? decision with
            {
                Notes = [.. decision.Notes, "it was already being deleted at this revision"],
            }
        : decision;

    async Task<PlannedObject> DecideAsync(ObjectVersions versions)
    {
        var key = versions.Key;
        if (!key.ToString()[key.Prefix.Length..].Split('/').All(ApiType.IsPathSegment))
            return new(key, ObjectAction.Unrestorable, ["the key is not a valid object name"]);
        var isDeleted = await IsDoomedAsync(key) || versions.Current is null;
        if (KubernetesObject.IsEncrypted(versions.Restored))
            return await DecideEncryptedAsync(versions, isDeleted);
        if (KubernetesObject.Read(versions.Restored) is not { } resource)
            return Unrestorable(key, "the stored value is malformed or too large");
        if (EarlierObject.Mismatch(key, resource) is { } mismatch)
            return new(key, ObjectAction.Unrestorable, [mismatch]);
        var decision = isDeleted ? ForDeleted(versions) : await ForExistingAsync(versions, resource);
        if (decision.IsCreation && key.Resource.Directory == VolumeBindings.Volumes)
            decision = decision with { KeepsClaim = await Volumes.HasClaimAsync(key, resource) };
        var reasonToSkip = decision switch
        {
            { IsCreation: true, KeepsClaim: false } => await OmittedObjects.ReasonToSkipAsync(
                history,
                key,
                resource,
                revision
            ),
            { Action: ObjectAction.Replace } => await OmittedObjects.ReasonFromOwnersAsync(
                history,
                key,
                resource,
                revision
            ),
            _ => null,
        };
        return reasonToSkip is not null ? new(key, ObjectAction.Skip, [reasonToSkip])
            : decision.IsWrite ? await WithTypeAsync(decision with { Restored = versions.Restored }, resource)
            : decision;
    }

    async Task<PlannedObject> WithTypeAsync(PlannedObject decision, JsonObject? resource)
    {
        var key = decision.Key;
        if (resource is null)
            return Unrestorable(key, "the stored value is too large");
        if (await TypeOfAsync(key, resource) is not { } type)
            return Unrestorable(key, $"the API server serves no compatible version of {resource.Text("apiVersion")}");
        if (type.Kind != resource.Kind() || type.IsNamespaced != key.Resource.IsNamespaced)
            return new(key, ObjectAction.Unrestorable, ["the stored value has another type than its key"]);
        return EarlierObject.Read(key, type, decision.Restored!) is null
            ? Unrestorable(key, $"it cannot be converted from {resource.Text("apiVersion")} to {type.ApiVersion}")
            : decision with
            {
                Type = type,
                Notes = [.. decision.Notes, .. ObjectText.Effects(key, resource)],
            };
    }

    /// <summary>Adds the object's Namespace and CRD to the plan if necessary, and returns whether it was.</summary>
    async Task<bool> IsDoomedAsync(KubernetesKey key)
    {
        var isDoomed = false;
        // An aggregated API can store its objects here without having a CRD.
        foreach (var container in key.Containers())
            isDoomed |=
                await RequireAsync(container) is { IsMissing: true } found
                && (found.Value is not null || container.Resource.Directory != ServedVersions.Crds);
        return isDoomed;
    }

    static PlannedObject ForDeleted(ObjectVersions versions) =>
        new(
            versions.Key,
            ObjectAction.Create,
            ObjectHistory.IsTerminating(versions.Current)
                ?
                [
                    "waits until its deletion has finished",
                    .. ObjectText.DeletionBlockers(KubernetesObject.Read(versions.Current!)),
                ]
                : []
        );

    async Task<PlannedObject> ForExistingAsync(ObjectVersions versions, JsonObject? resource)
    {
        var key = versions.Key;
        var current = KubernetesObject.Read(versions.Current!) ?? await encrypted.CurrentAsync(key);
        if (!versions.IsRecreated && PendingDeletions.CanCancel(key, resource, current))
            return new(
                key,
                ObjectAction.Cancel,
                ["it is terminating but still in use, so a direct write to the datastore cancels its deletion"]
            );
        if (current.IsTerminating())
            return ForDeleted(versions);
        var differs = resource is null || current is null || !ServerManagedFields.AreEquivalent(key, resource, current);
        // An old claimRef or reclaim policy could cause Kubernetes to delete the volume.
        var isProtected = key.Resource.Directory == VolumeBindings.Volumes;
        if (differs && !isProtected && (!KeepsExisting(versions) || IsPlaceholder(key, current)))
            return HelmRecord.Of(key) is { } record
                ? new(key, ObjectAction.Skip, [record.RollbackAdvice(commands)])
                : new(key, ObjectAction.Replace, []);
        return Ownership.IsUnfinished(current) ? new(key, ObjectAction.Finish, [])
            : differs && resource is not null ? new(key, ObjectAction.Exists, ["differs, and is left unchanged"])
            : differs || KeepsExisting(versions) ? new(key, ObjectAction.Exists, [])
            : new(key, ObjectAction.Exists, ["differs only in fields that Kubernetes manages"]);
    }

    async Task<PlannedObject> DecideEncryptedAsync(ObjectVersions versions, bool isDeleted)
    {
        var key = versions.Key;
        // Decrypting a pod would show it to its old node, without admission.
        if (key.Resource.IsEphemeral)
            return new(key, ObjectAction.Skip, ["encrypted; it returns only if a controller recreates it"]);
        var decision = isDeleted ? ForDeleted(versions) : await ForExistingAsync(versions, resource: null);
        return decision.IsWrite ? decision with { Notes = [.. decision.Notes, "encrypted"] } : decision;
    }

    /// <summary>
    /// Returns whether Kubernetes created the object for a new namespace, and no client has changed it.
    /// </summary>
    public static bool IsPlaceholder(KubernetesKey key, JsonNode? current) =>
        key is { Resource.Directory: "serviceaccounts", Name: "default" }
        && current is not null
        && current.Items("metadata", "managedFields").All(entry => entry.Text("manager") == "kube-controller-manager");

    async Task<ApiType?> TypeOfAsync(KubernetesKey key, JsonObject resource)
    {
        if (key.Resource.IsCustom)
        {
            if (await RequireAsync(key.Containers().Last()) is not { Value: { } stored })
                return null;
            if (KubernetesObject.Read(stored) is { } definition)
                return ServedVersions.CustomType(key, resource, definition);
        }
        var version = resource.Text("apiVersion")!;
        return await discovery.FindAsync(
            ApiType.GroupOf(version),
            version,
            type => type.Plural == key.Resource.Plural,
            cancellation
        );
    }

    /// <summary>
    /// Adds a cluster-scoped object to the plan if it is missing or terminating, and returns the value that it will
    /// have.
    /// </summary>
    async Task<(ByteString? Value, bool IsMissing)> RequireAsync(KubernetesKey key)
    {
        if (!dependencies.TryGetValue(key, out var current))
        {
            current = dependencies[key] = (await history.CurrentAsync(key))?.Value;
            if (IsMissing(current) && !planned.ContainsKey(key) && await history.AtAsync(key, revision) is { } old)
                await AddAsync(new(key, old, current));
        }
        return IsMissing(current) ? (planned.GetValueOrDefault(key)?.Restored, true) : (current, false);

        static bool IsMissing(ByteString? value) => value is null || ObjectHistory.IsTerminating(value);
    }

    PlannedObject Unrestorable(KubernetesKey key, string reason)
    {
        var command = commands.UndoRaw(key, revision);
        return new(key, ObjectAction.Unrestorable, [$"{reason}; to bypass the API server: {command}"]);
    }
}
