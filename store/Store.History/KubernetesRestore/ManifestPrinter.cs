using System.Text;
using System.Text.Json.Nodes;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Implements <c>store restore</c> for Kubernetes objects. Instead of writing to the store, it prints manifests for
/// <c>kubectl apply</c>. The restored objects therefore pass through admission control, quotas and controllers like any
/// other change.
/// </summary>
sealed class ManifestPrinter(
    HistoryConnection connection,
    ObjectFilter filter,
    RestoreRequest request,
    TextWriter output,
    TextWriter error
)
{
    /// <summary>The kinds that other objects depend on, in the order in which they must be applied.</summary>
    static readonly string[] PrerequisiteKinds =
    [
        "Namespace",
        "CustomResourceDefinition",
        "StorageClass",
        "PersistentVolume",
        "ServiceAccount",
        "ClusterRole",
        "ClusterRoleBinding",
        "Role",
        "RoleBinding",
        "Secret",
        "ConfigMap",
        "PersistentVolumeClaim",
        "Service",
    ];

    readonly ObjectSelection selection = new(filter);
    readonly List<(string Key, ChangeKind Kind)> encrypted = [];
    long ephemeral;
    int unknownFields;

    /// <summary>
    /// The resolved revision, which is valid after the first response. See
    /// <see cref="HistoryConnection.RestoreAsync"/>.
    /// </summary>
    long Revision => request.To.Revision;

    /// <summary>Whether <see cref="PrintAsync()"/> found no object to restore.</summary>
    public bool IsEmpty => selection.Objects.Count == 0;

    /// <summary>Prints the manifests and returns the exit code.</summary>
    public async Task<int> PrintAsync()
    {
        await SelectAsync();
        var objects = selection.Objects;
        var crds = await RequiredCrds.AddAsync(connection, objects, request.To);
        var unserved = await new ServedVersions(connection).ConvertAsync(objects);
        var volumes = new VolumeBindings(connection, objects);
        foreach (var restored in objects.OrderBy(ApplyOrder))
            await PrintAsync(restored, volumes);
        ReportTotals();
        ReportOmitted(unserved);
        foreach (var name in crds.Missing)
            Report($"Omitted {name} resources because their CRD is missing both now and at the restored revision.");
        if (crds.AreRestored)
            Report(
                "Apply this output twice: the first run creates the CRDs, and the second creates their custom"
                    + " resources."
            );
        return objects.Count > 0 || encrypted.Count == 0 ? 0 : 1;
    }

    async Task SelectAsync()
    {
        // Apply --only-deleted in ObjectSelection instead of on the server. A terminating object must count as deleted
        // even though its key still exists.
        (request.DryRun, request.OnlyDeleted) = (true, false);
        var terminating = new List<(Change Change, JsonObject Resource)>();
        await foreach (var response in connection.RestoreAsync(request))
        {
            ephemeral += response.Totals?.Ephemeral ?? 0;
            foreach (var change in response.Changes)
            {
                if (change.After is null || Decode(change) is not { } resource || !filter.Includes(resource))
                    continue;
                if (ObjectSelection.IsTerminating(resource))
                    terminating.Add((change, resource));
                else
                    selection.Add(change, resource);
            }
        }
        // These lookups must wait until the whole plan is read, because a client can run only one query against backups
        // at a time.
        foreach (var (change, last) in terminating)
            selection.Add(change, await LastLiveVersionAsync(change) ?? last);
    }

    /// <summary>
    /// Decodes the value to restore. If it cannot be decoded, records or reports the reason and returns <c>null</c>.
    /// </summary>
    JsonObject? Decode(Change change)
    {
        var key = change.Key.ToStringUtf8();
        var resource = KubernetesObject.Read(change.After.Value, KubernetesObject.MaxNodes, out var isTooLarge);
        if (resource is not null || !filter.Includes(key))
            return resource;
        if (isTooLarge)
            ReportTooLarge(key);
        if (KubernetesObject.IsEncrypted(change.After.Value) && (change.Before is null || !filter.OnlyDeleted))
            encrypted.Add((key, change.Kind));
        return null;
    }

    /// <summary>
    /// Returns the latest version without a deletionTimestamp, or <c>null</c> if that version was compacted.
    /// </summary>
    async Task<JsonObject?> LastLiveVersionAsync(Change change)
    {
        var earlier = new ChangesRequest
        {
            Key = change.Key,
            Before = new() { Revision = Revision + 1 },
            WithBackups = true,
        };
        return await connection
            .ChangesAsync(earlier)
            .SelectMany(response => response.Changes)
            .Select(version => version.After is null ? null : KubernetesObject.Read(version.After.Value))
            .FirstOrDefaultAsync(resource => resource is not null && !ObjectSelection.IsTerminating(resource));
    }

    async Task PrintAsync(RestoredObject restored, VolumeBindings volumes)
    {
        var resource = restored.Resource;
        await output.WriteLineAsync("---");
        if (restored.State == ObjectState.Changed)
            Comment("This object exists but has been modified. Applying this manifest reverts the changes.");
        if (restored.State == ObjectState.Terminating)
        {
            Comment("This object is terminating. Apply this manifest again after the object is deleted.");
            Report([.. VolumeBindings.RetainInstructions(resource)]);
        }
        Report([.. await volumes.PrepareAsync(restored)]);
        if (resource.Kind() == "Service" && ServiceAddresses.RemoveAllocated(resource) is { Count: > 0 } addresses)
            Comment($"Omitted values that Kubernetes had allocated: {string.Join(", ", addresses)}.");
        ServerManagedFields.Remove(resource);
        unknownFields += ServerManagedFields.RemoveUnknown(resource);
        if (YamlWriter.Write(resource) is { } yaml)
            await output.WriteAsync(yaml);
        else
            ReportTooLarge(restored.Key);
    }

    static int ApplyOrder(RestoredObject restored) =>
        Array.IndexOf(PrerequisiteKinds, restored.Resource.Kind()) is >= 0 and var order
            ? order
            : PrerequisiteKinds.Length;

    void ReportTotals()
    {
        var objects = selection.Objects;
        // Client-side apply copies the object into an annotation, and annotations are limited to 256 KiB.
        var isLarge = objects.Any(restored => Encoding.UTF8.GetByteCount(restored.Resource.ToJsonString()) > 250 << 10);
        var apply = isLarge ? "kubectl apply --server-side --force-conflicts -f -" : "kubectl apply -f -";
        if (objects.Count == 0)
            Report("No objects to restore.");
        else
            Comment($"Objects to restore: {objects.Count}. Pipe this output into '{apply}'. Nothing was written.");
        if (isLarge)
            Report($"Some objects are too large for client-side apply. Use: {apply}");
        if (objects.Count(restored => restored.State == ObjectState.Changed) is > 0 and var changed)
            Report(
                $"Modified objects that applying this output will revert: {changed}. Use --only-deleted to leave them"
                    + $" unchanged."
            );
        if (objects.Count(restored => restored.State == ObjectState.Terminating) is > 0 and var terminating)
            Report($"Terminating objects: {terminating}. Apply this output again after they are deleted.");
    }

    void ReportOmitted(IEnumerable<RestoredObject> unserved)
    {
        if (selection.Children > 0)
            Report(
                $"Objects omitted because their controllers recreate them: {selection.Children}. Use --children to"
                    + $" include them."
            );
        if (selection.FinishedJobs > 0)
            Report($"Finished Jobs omitted because they would run again: {selection.FinishedJobs}.");
        if (ephemeral > 0)
            Report(
                $"Pods, endpoints, events and similar objects are omitted because Kubernetes recreates them. To print"
                    + $" one that was created manually, run: store show KEY --at {Revision}"
            );
        ReportEncrypted();
        foreach (var restored in selection.UnknownKindObjects)
            Report(
                $"Omitted {restored.Title} because its kind is unknown to this version of the store. To restore its raw"
                    + $" value, run:",
                RawRestore(restored.Key)
            );
        foreach (var restored in unserved)
            Report(
                $"Omitted {restored.Title} because its API version ({restored.Resource["apiVersion"]}) is not served."
                    + $" To restore its raw value, run:",
                RawRestore(restored.Key)
            );
        if (unknownFields > 0)
            Report(
                $"Fields omitted because they are from a newer Kubernetes version: {unknownFields}. Use 'store show' to"
                    + $" see them."
            );
    }

    /// <summary>Prints one restore command for each key prefix whose values only the API server can decrypt.</summary>
    void ReportEncrypted()
    {
        if (encrypted.Count > 0)
            Report(
                $"Objects omitted because the API server encrypted them: {encrypted.Count}. If the API server still has"
                    + $" the encryption key, restore them with:"
            );
        foreach (var directory in encrypted.GroupBy(value => value.Key[..(value.Key.LastIndexOf('/') + 1)]))
        {
            var isSelected = directory.Key.StartsWith(filter.Keys.Name, StringComparison.Ordinal);
            var name = ShellQuoting.Quote(isSelected ? directory.Key : filter.Keys.Name);
            var prefix = !isSelected && filter.Keys.HasPrefixFlag ? " --prefix" : "";
            var onlyDeleted = directory.All(value => value.Kind == ChangeKind.Created) ? " --only-deleted" : "";
            Report($"store restore {name}{prefix} --to {Revision}{onlyDeleted} --raw");
        }
    }

    void ReportTooLarge(string key) =>
        Report(
            $"Omitted {key} because it is too large to show as YAML. To restore its raw value, run:",
            RawRestore(key)
        );

    string RawRestore(string key) => $"store restore {ShellQuoting.Quote(key)} --to {Revision} --raw";

    /// <summary>Writes lines as YAML comments, and repeats them on stderr if the output is redirected.</summary>
    void Report(params ReadOnlySpan<string> lines)
    {
        foreach (var line in lines)
        {
            Comment(line);
            if (Console.IsOutputRedirected)
                error.WriteLine(ControlCharacters.Escape(line));
        }
    }

    /// <summary>
    /// Writes a YAML comment. Line breaks are escaped to prevent injection. Otherwise, the author of an object could
    /// insert a manifest that would be applied with the permissions of the user who runs the restore.
    /// </summary>
    void Comment(string text) => output.WriteLine("# " + ControlCharacters.Escape(text));
}
