using System.Text;
using System.Text.Json.Nodes;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>
/// `store restore` for Kubernetes objects. It writes nothing, and prints manifests for `kubectl apply`, so that the
/// restore passes through admission, quotas and controllers like any other change.
/// </summary>
sealed class ManifestPrinter(
    HistoryConnection connection,
    ObjectFilter filter,
    RestoreRequest request,
    TextWriter output,
    TextWriter error
)
{
    /// <summary>Kinds that other objects depend on, in the order in which to apply them.</summary>
    static readonly string[] AppliedFirst =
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

    /// <summary>Valid after the first response, see <see cref="HistoryConnection.RestoreAsync"/>.</summary>
    long Revision => request.To.Revision;

    /// <returns>The exit code.</returns>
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
            Report($"Left out, since their definition is gone, and was gone then: {name}");
        if (crds.AreRestored)
            Report("Apply it twice: the first time makes the definitions, the second time what is of them.");
        return objects.Count > 0 || encrypted.Count == 0 ? 0 : 1;
    }

    async Task SelectAsync()
    {
        // The selection applies --only-deleted, because a terminating object counts as deleted although its key exists.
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
        // This must wait for the end of the plan: a client can run only one query against backups at a time.
        foreach (var (change, last) in terminating)
            selection.Add(change, await LastLiveVersionAsync(change) ?? last);
    }

    /// <summary>Returns null for a value that cannot be decoded, and records or reports the reason.</summary>
    JsonObject? Decode(Change change)
    {
        var key = change.Key.ToStringUtf8();
        var resource = KubernetesObject.Read(change.After.Value, KubernetesObject.NodesMax, out var isTooLarge);
        if (resource is not null || !filter.Includes(key))
            return resource;
        if (isTooLarge)
            ReportTooLarge(key);
        if (KubernetesObject.IsEncrypted(change.After.Value) && (change.Before is null || !filter.OnlyDeleted))
            encrypted.Add((key, change.Kind));
        return null;
    }

    /// <summary>Returns the newest version without a deletionTimestamp, or null if it was compacted.</summary>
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
            Comment("It is there, and was changed since. This sets it back.");
        if (restored.State == ObjectState.Terminating)
        {
            Comment("It is being deleted now. Apply this again once it is gone.");
            Report([.. VolumeBindings.RetainInstructions(resource)]);
        }
        Report([.. await volumes.PrepareAsync(restored)]);
        if (resource.Kind() == "Service" && ServiceAddresses.RemoveAllocated(resource) is { Count: > 0 } addresses)
            Comment($"Left out, since Kubernetes had chosen it: {string.Join(", ", addresses)}.");
        ServerManagedFields.Remove(resource);
        unknownFields += ServerManagedFields.RemoveUnknown(resource);
        if (YamlWriter.Write(resource) is { } yaml)
            await output.WriteAsync(yaml);
        else
            ReportTooLarge(restored.Key);
    }

    static int ApplyOrder(RestoredObject restored) =>
        Array.IndexOf(AppliedFirst, restored.Resource.Kind()) is >= 0 and var order ? order : AppliedFirst.Length;

    void ReportTotals()
    {
        var objects = selection.Objects;
        // Client-side apply copies the object into an annotation, and annotations are limited to 256 KiB.
        var isLarge = objects.Any(restored => Encoding.UTF8.GetByteCount(restored.Resource.ToJsonString()) > 250 << 10);
        var apply = isLarge ? "kubectl apply --server-side --force-conflicts -f -" : "kubectl apply -f -";
        if (objects.Count == 0)
            Report("There is nothing to put back.");
        else
            Comment($"{objects.Count} to put back: pipe this into {apply}. Nothing was written.");
        if (isLarge)
            Report($"Some are too large for an ordinary kubectl apply. This takes them: {apply}");
        if (objects.Count(restored => restored.State == ObjectState.Changed) is > 0 and var changed)
            Report($"Changed since, and set back by this: {changed}. --only-deleted leaves those as they are.");
        if (objects.Count(restored => restored.State == ObjectState.Terminating) is > 0 and var terminating)
            Report($"Being deleted now: {terminating}. Apply this again once they are gone.");
    }

    void ReportOmitted(IEnumerable<RestoredObject> unserved)
    {
        if (selection.Children > 0)
            Report($"{selection.Children} left out: their owners make them anew. --children prints them, too.");
        if (selection.FinishedJobs > 0)
            Report($"Jobs left out, since they had ended and would run again: {selection.FinishedJobs}.");
        if (ephemeral > 0)
            Report(
                "Pods, endpoints, events and the like are left out: Kubernetes makes them anew. One made by"
                    + $" hand: store show KEY --at {Revision}"
            );
        ReportEncrypted();
        foreach (var restored in selection.OfUnknownKind)
            Report(
                $"Left out, since its kind is newer than this store: {restored.Title}. This puts it back as it was:",
                RawRestore(restored.Key)
            );
        foreach (var restored in unserved)
            Report(
                $"Omitted because its version is not served: {restored.Title} ({restored.Resource["apiVersion"]})."
                    + " To restore it as it was stored, run:",
                RawRestore(restored.Key)
            );
        if (unknownFields > 0)
            Report(
                $"Left out, since this store does not know them: {unknownFields} fields of a newer Kubernetes. store"
                    + " show has them."
            );
    }

    /// <summary>Prints one command for each directory of values that only the API server can decrypt.</summary>
    void ReportEncrypted()
    {
        if (encrypted.Count > 0)
            Report(
                $"{encrypted.Count} left out that the API server has encrypted. If it still has the key, this puts"
                    + " them back:"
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
            $"Omitted because it is too large to show as YAML: {key}. To restore it as it was stored, run:",
            RawRestore(key)
        );

    string RawRestore(string key) => $"store restore {ShellQuoting.Quote(key)} --to {Revision} --raw";

    /// <summary>Writes comments, and repeats them on stderr if the output is piped.</summary>
    void Report(params ReadOnlySpan<string> lines)
    {
        foreach (var line in lines)
        {
            Comment(line);
            if (Console.IsOutputRedirected)
                error.WriteLine(ControlCharacters.Escape(line));
        }
    }

    /// <summary>Escapes line breaks: through them, an object's author could inject a manifest that is applied with the
    /// permissions of the user who restores.</summary>
    void Comment(string text) => output.WriteLine("# " + ControlCharacters.Escape(text));
}
