using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Cli.KubernetesApi;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.State.History;

namespace Store.Cli.KubernetesRestore;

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
    bool onlyDeleted,
    CancellationToken cancellation
)
{
    readonly ApiDiscovery discovery = new(server);
    readonly Dictionary<KubernetesKey, PlannedObject> planned = [];
    readonly Dictionary<KubernetesKey, ByteString?> dependencies = [];

    /// <summary>The PVCs at the restored revision, according to their volumes. It is loaded on demand.</summary>
    Dictionary<(string? Namespace, string? Name), JsonObject>? boundClaims;
    bool hasUnreadableVolumes;

    public async Task<List<PlannedObject>> PlanAsync(IEnumerable<ObjectVersions> objects)
    {
        foreach (var versions in objects)
            if (!planned.ContainsKey(versions.Key))
                await AddAsync(versions);
        foreach (var claim in planned.Values.Where(VolumeBindings.IsClaim).ToList())
            await BindAsync(claim);
        return
        [
            .. RestoreOrder
                .Sort(planned.Values)
                .Select(each => each with { Notes = [.. each.Notes.Select(note => ControlCharacters.Escape(note))] }),
        ];
    }

    async Task AddAsync(ObjectVersions versions)
    {
        var wasTerminating = ObjectHistory.IsTerminating(versions.Restored);
        if (wasTerminating)
            versions = versions with
            {
                Restored = (await history.DeletionAsync(versions.Key, revision))?.Before.Value ?? versions.Restored,
            };
        var decision = await DecideAsync(versions);
        planned[versions.Key] = decision with
        {
            Notes =
                wasTerminating && decision.IsWrite
                    ? [.. decision.Notes, "it was already being deleted at this revision"]
                    : decision.Notes,
            Restored = versions.Restored,
            Current = versions.Current,
        };
    }

    async Task<PlannedObject> DecideAsync(ObjectVersions versions)
    {
        var key = versions.Key;
        if (!key.ToString()[key.Prefix.Length..].Split('/').All(ApiType.IsPathSegment))
            return new(key, ObjectAction.Unrestorable, ["the key is not a valid object name"]);
        var isDoomed = key.Namespace is { } name && await RequireAsync(key, "namespaces", name) is { IsMissing: true };
        var isDeleted = isDoomed || versions.Current is null || ObjectHistory.IsTerminating(versions.Current);
        if (KubernetesObject.IsEncrypted(versions.Restored))
            return await DecideEncryptedAsync(versions, isDeleted);
        if (KubernetesObject.Read(versions.Restored) is not { } resource)
            return Unrestorable(key, "the stored value is malformed or too large");
        if (RestoredObject.Mismatch(key, resource) is { } mismatch)
            return new(key, ObjectAction.Unrestorable, [mismatch]);
        var decision = isDeleted ? ForDeleted(versions) : await ForExistingAsync(versions, resource);
        var reasonToSkip = decision.Action switch
        {
            ObjectAction.Create => await OmittedObjects.ReasonToSkipAsync(history, key, resource, revision),
            ObjectAction.Replace => await OmittedObjects.ReasonFromOwnersAsync(history, key, resource, revision),
            _ => null,
        };
        if (reasonToSkip is not null)
            return new(key, ObjectAction.Skip, [reasonToSkip]);
        if (!decision.IsWrite)
            return decision;
        if (await TypeOfAsync(key, resource) is not { } type)
            return Unrestorable(key, $"the API server serves no compatible version of {resource.Text("apiVersion")}");
        if (type.Kind != resource.Kind() || type.IsNamespaced != key.Resource.IsNamespaced)
            return new(key, ObjectAction.Unrestorable, ["the stored value has another type than its key"]);
        return RestoredObject.Read(key, type, versions.Restored) is null
            ? Unrestorable(key, $"it cannot be converted from {resource.Text("apiVersion")} to {type.ApiVersion}")
            : decision with
            {
                Type = type,
                Notes = [.. decision.Notes, .. ObjectText.Effects(key, resource)],
            };
    }

    static PlannedObject ForDeleted(ObjectVersions versions) =>
        new(
            versions.Key,
            ObjectAction.Create,
            ObjectHistory.IsTerminating(versions.Current) ? ["waits until its deletion has finished"] : []
        );

    async Task<PlannedObject> ForExistingAsync(ObjectVersions versions, JsonObject? resource)
    {
        var key = versions.Key;
        var current = KubernetesObject.Read(versions.Current!) ?? await DecryptedAsync(key);
        if (current.IsTerminating())
            return ForDeleted(versions);
        var differs = resource is null || current is null || !ServerManagedFields.AreEquivalent(key, resource, current);
        // An old claimRef or reclaim policy could cause Kubernetes to delete the volume.
        var isProtected = key.Resource.Directory == VolumeBindings.Volumes;
        if (differs && !isProtected && (!onlyDeleted || IsPlaceholder(key, current)))
            return new(key, ObjectAction.Replace, []);
        return Ownership.IsUnfinished(current)
            ? new(key, ObjectAction.Finish, [])
            : new(key, ObjectAction.Exists, differs && resource is not null ? ["differs, and is left unchanged"] : []);
    }

    async Task<PlannedObject> DecideEncryptedAsync(ObjectVersions versions, bool isDeleted)
    {
        var key = versions.Key;
        // Decrypting a pod would show it to its old node, without admission.
        if (key.Resource.IsEphemeral)
            return new(key, ObjectAction.Skip, ["encrypted; it returns only if a controller recreates it"]);
        var decision = isDeleted ? ForDeleted(versions) : await ForExistingAsync(versions, resource: null);
        if (!decision.IsWrite)
            return decision;
        if (key.Resource.IsCustom)
            await RequireAsync(key, ServedVersions.Crds, key.Resource.ToString());
        return await encrypted.KeyMismatchAsync(key, versions.Restored) is { } problem
            ? new(key, ObjectAction.Unrestorable, [problem])
            : decision with
            {
                Notes = ["encrypted"],
            };
    }

    /// <summary>
    /// Returns whether Kubernetes created the object for a new namespace, and no client has changed it.
    /// </summary>
    public static bool IsPlaceholder(KubernetesKey key, JsonNode? current) =>
        key is { Resource.Directory: "serviceaccounts", Name: "default" }
        && current is not null
        && current.Items("metadata", "managedFields").All(entry => entry.Text("manager") == "kube-controller-manager");

    async Task<JsonObject?> DecryptedAsync(KubernetesKey key) =>
        await EncryptedValues.TypeOfAsync(discovery, key, cancellation) is { } type
        && await server.GetAsync(type.ObjectPath(key.Namespace, key.Name), cancellation) is { IsSuccess: true } found
            ? found.Body as JsonObject
            : null;

    async Task<ApiType?> TypeOfAsync(KubernetesKey key, JsonObject resource)
    {
        if (key.Resource.IsCustom)
        {
            if (await RequireAsync(key, ServedVersions.Crds, key.Resource.ToString()) is not { Value: { } stored })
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
    async Task<(ByteString? Value, bool IsMissing)> RequireAsync(KubernetesKey dependent, string directory, string name)
    {
        var key = ObjectHistory.ClusterKey(dependent, directory, name);
        if (!dependencies.TryGetValue(key, out var current))
        {
            current = dependencies[key] = (await history.CurrentAsync(key))?.Value;
            if (IsMissing(current) && !planned.ContainsKey(key) && await history.AtAsync(key, revision) is { } old)
                await AddAsync(new(key, old, current));
        }
        return IsMissing(current) ? (planned.GetValueOrDefault(key)?.Restored, true) : (current, false);

        static bool IsMissing(ByteString? value) => value is null || ObjectHistory.IsTerminating(value);
    }

    async Task BindAsync(PlannedObject claim)
    {
        if ((KubernetesObject.Read(claim.Restored!) ?? await BoundClaimAsync(claim.Key)) is not { } resource)
        {
            if (hasUnreadableVolumes && claim.Action == ObjectAction.Create)
                planned[claim.Key] = Unrestorable(
                    claim.Key,
                    "its volume is unknown, because PVCs and volumes are encrypted;"
                        + " set the volume's reclaim policy to Retain"
                ) with
                {
                    Restored = claim.Restored,
                    Current = claim.Current,
                };
            return;
        }
        if (resource.Text("spec", "volumeName") is not { } name || !ApiType.IsPathSegment(name))
            return;
        var key = ObjectHistory.ClusterKey(claim.Key, VolumeBindings.Volumes, name);
        var volume = await ReadableAsync(key, (await history.CurrentAsync(key))?.Value);
        if (
            volume is null
            && !planned.ContainsKey(key)
            && claim.Action == ObjectAction.Create
            && await history.AtAsync(key, revision) is { } old
            && VolumeBindings.WasBoundTo(KubernetesObject.Read(old), resource)
        )
            await AddAsync(new(key, old, Current: null));
        if (planned.GetValueOrDefault(key) is { Action: ObjectAction.Create })
            return;
        var readable = claim with
        {
            Restored = ByteString.CopyFrom(KubernetesObject.ToUtf8(resource)),
            Current = await ReadableAsync(claim.Key, claim.Current),
        };
        foreach (var step in VolumeBindings.Plan(readable, key, volume))
            planned[step.Key] =
                step.Key == key ? step : step with { Restored = claim.Restored, Current = claim.Current };
    }

    async Task<JsonObject?> BoundClaimAsync(KubernetesKey claim)
    {
        if (boundClaims is null)
        {
            boundClaims = [];
            var volumes = history.AllAtAsync(claim.Prefix, VolumeBindings.Volumes, revision);
            await foreach (var stored in volumes.WithCancellation(cancellation))
                if (KubernetesObject.Read(stored.Value) is not { } volume)
                    hasUnreadableVolumes = true;
                else if (VolumeBindings.ClaimOf(volume) is { } bound)
                    boundClaims[(bound.Namespace, bound.Name)] = bound.Claim;
        }
        return boundClaims.GetValueOrDefault((claim.Namespace, claim.Name));
    }

    /// <summary>Replaces an object's current value with the API server's view of it, if it is encrypted.</summary>
    async Task<ByteString?> ReadableAsync(KubernetesKey key, ByteString? current) =>
        current is not null && KubernetesObject.IsEncrypted(current) && await DecryptedAsync(key) is { } live
            ? ByteString.CopyFrom(KubernetesObject.ToUtf8(live))
            : current;

    PlannedObject Unrestorable(KubernetesKey key, string reason) =>
        new(
            key,
            ObjectAction.Unrestorable,
            [$"{reason}; to bypass the API server: store restore {ShellQuoting.Quote($"{key}")} --at {revision} --raw"]
        );
}
