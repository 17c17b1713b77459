using System.Text;
using System.Text.Json.Nodes;
using Store.Protocol;
using Store.Protocol.History;
using Store.Server;
using Store.State;

namespace Store;

/// <summary>
/// `store restore` of keys that a Kubernetes keeps: prints the objects for `kubectl apply`, which goes through
/// admission, quotas and the controllers as any change does. Writes nothing.
/// </summary>
static class ManifestPrinter
{
    /// <summary>What others live in, are of, or are started with. All else comes after them.</summary>
    static readonly string[] First =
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

    /// <summary>Whether the command is about such keys alone.</summary>
    public static bool AreMeant(HistoryQuestion asked) =>
        !asked.Given.Has("raw") && KubernetesKeys.Contains(asked.Key.Span);

    public static async Task<int> PrintAsync(HistoryQuestion asked, RestoreRequest request)
    {
        // What is being deleted counts as deleted here, and as there in the store.
        (request.DryRun, request.OnlyDeleted) = (true, false);
        var (chosen, encrypted, remade) = (new ObjectSelection(asked), new List<Change>(), 0L);
        var deleted = new List<(Change Change, JsonObject Found)>();
        await foreach (var answer in asked.AskAsync((history, headers) => history.Restore(request, headers)))
        {
            if (answer.To is { } to)
                request.To = new() { Revision = to.Revision };
            remade += answer.Totals?.Ephemeral ?? 0;
            foreach (var change in answer.Changes.Where(change => change.After is not null))
            {
                if (KubernetesObject.IsEncrypted(change.After.Value))
                {
                    if (
                        IsWanted(asked, NamespaceIn(change.Key.ToStringUtf8()))
                        && (change.Kind == ChangeKind.Created || !asked.Given.Has("only-deleted"))
                    )
                        encrypted.Add(EncryptedValues.WithoutValues(change));
                }
                else if (
                    KubernetesObject.Read(change.After.Value, KubernetesObject.NodesMax, out var isTooLarge)
                    is not { } found
                )
                {
                    if (isTooLarge && IsWanted(asked, NamespaceIn(change.Key.ToStringUtf8())))
                        TellTooLarge(asked, change.Key.ToStringUtf8(), request.To.Revision);
                }
                else if (!IsWanted(asked, NamespaceOf(found)))
                    continue;
                else if (ObjectSelection.IsBeingDeleted(found))
                    deleted.Add((change, found));
                else
                    chosen.Add(change, found);
            }
        }
        // Not before the first answer has ended: a client has one question to the backups at a time.
        foreach (var (change, last) in deleted)
            chosen.Add(change, await BeforeAsync(asked, change, request.To.Revision) ?? last);
        var undefined = await chosen.Definitions.CompleteAsync(asked, chosen.All, request.To);
        await chosen.ConvertAsync();
        var (unknown, isLarge) = (0, false);
        foreach (var found in chosen.All.OrderBy(OrderOf))
        {
            unknown += await PrintAsync(asked, found, chosen, request.To.Revision);
            isLarge |= IsLarge(found);
        }
        Tell(asked, chosen, isLarge);
        if (remade > 0)
            Tell(
                asked,
                "Pods, endpoints, events and the like are left out: Kubernetes makes them anew. One made by"
                    + $" hand: store show KEY --at {request.To.Revision}"
            );
        foreach (var line in EncryptedValues.WaysBack(asked, encrypted, request.To.Revision))
            Tell(asked, line);
        foreach (var (name, key) in chosen.OfUnknownKind)
        {
            Tell(asked, $"Left out, since its kind is newer than this store: {name}. This puts it back as it was:");
            Tell(asked, $"store restore {ShellQuoting.Of(key)} --to {request.To.Revision} --raw");
        }
        foreach (var (name, key) in chosen.OfUnservedVersion)
        {
            Tell(asked, $"Omitted because its version is not served: {name}. To restore it as it was stored, run:");
            Tell(asked, $"store restore {ShellQuoting.Of(key)} --to {request.To.Revision} --raw");
        }
        if (unknown > 0)
            Tell(
                asked,
                $"Left out, since this store does not know them: {unknown} fields of a newer Kubernetes. store"
                    + " show has them."
            );
        foreach (var name in undefined)
            Tell(asked, $"Left out, since their definition is gone, and was gone then: {name}");
        if (chosen.Definitions.AreNew)
            Tell(asked, "Apply it twice: the first time makes the definitions, the second time what is of them.");
        return chosen.All.Count > 0 || encrypted.Count == 0 ? 0 : 1;
    }

    /// <returns>How many unknown fields it had.</returns>
    static async Task<int> PrintAsync(HistoryQuestion asked, JsonObject found, ObjectSelection chosen, long revision)
    {
        await asked.Out.WriteLineAsync("---");
        if (chosen.IsChanged(found))
            Note(asked, "It is there, and was changed since. This sets it back.");
        if (chosen.IsLeaving(found))
        {
            Note(asked, "It is being deleted now. Apply this again once it is gone.");
            foreach (var line in VolumeBindings.WaysToKeep(found))
                Tell(asked, line);
        }
        foreach (var line in await chosen.Volumes.PrepareAsync(found))
            Tell(asked, line);
        if (found["kind"]!.ToString() == "Service" && ServiceAddresses.RemoveChosen(found) is { Count: > 0 } addresses)
            Note(asked, $"Left out, since Kubernetes had chosen it: {string.Join(", ", addresses)}.");
        ServerManagedFields.Remove(found);
        var unknown = ServerManagedFields.RemoveUnknown(found);
        if (YamlWriter.Write(found) is { } yaml)
            await asked.Out.WriteAsync(yaml);
        else
            TellTooLarge(asked, chosen.KeyOf(found), revision);
        return unknown;
    }

    static void TellTooLarge(HistoryQuestion asked, string key, long revision)
    {
        Tell(asked, $"Omitted because it is too large to show as YAML: {key}. To restore it as it was stored, run:");
        Tell(asked, $"store restore {ShellQuoting.Of(key)} --to {revision} --raw");
    }

    /// <summary>kubectl apply notes all of an object in an annotation, and Kubernetes takes no more than 256 KiB of
    /// those.</summary>
    static bool IsLarge(JsonObject found) => Encoding.UTF8.GetByteCount(found.ToJsonString()) > 250 << 10;

    static int OrderOf(JsonObject found) =>
        Array.IndexOf(First, found["kind"]!.ToString()) is >= 0 and var order ? order : First.Length;

    static bool IsWanted(HistoryQuestion asked, string? ofNamespace) =>
        asked.Given.TextOrNull("namespace") is not { } wanted || wanted == ofNamespace;

    /// <summary>A namespace is in itself.</summary>
    static string? NamespaceOf(JsonObject found) =>
        found["metadata"].Field(found["kind"]!.ToString() == "Namespace" ? "name" : "namespace")?.ToString();

    /// <summary>/registry/secrets/NAMESPACE/name: of what cannot be read.</summary>
    static string? NamespaceIn(string key) => key.Split('/') is [.., var name, _] ? name : null;

    static void Tell(HistoryQuestion asked, ObjectSelection chosen, bool isLarge)
    {
        var apply = isLarge ? "kubectl apply --server-side --force-conflicts -f -" : "kubectl apply -f -";
        if (chosen.All.Count == 0)
            Tell(asked, "There is nothing to put back.");
        else
            Note(asked, $"{chosen.All.Count} to put back: pipe this into {apply}. Nothing was written.");
        if (isLarge)
            Tell(asked, $"Some are too large for an ordinary kubectl apply. This takes them: {apply}");
        if (chosen.Changed is > 0 and var changed)
            Tell(asked, $"Changed since, and set back by this: {changed}. --only-deleted leaves those as they are.");
        if (chosen.Leaving is > 0 and var leaving)
            Tell(asked, $"Being deleted now: {leaving}. Apply this again once they are gone.");
        if (chosen.Children > 0)
            Tell(asked, $"{chosen.Children} left out: their owners make them anew. --children prints them, too.");
        if (chosen.EndedJobs > 0)
            Tell(asked, $"Jobs left out, since they had ended and would run again: {chosen.EndedJobs}.");
    }

    /// <summary>For people. kubectl takes the comments, so whoever pipes reads them beside.</summary>
    static void Tell(HistoryQuestion asked, string text)
    {
        Note(asked, text);
        if (Console.IsOutputRedirected)
            asked.Notes.WriteLine(ControlCharacters.Escape(text));
    }

    /// <summary>As a comment, so that all of the output can be piped. It stays one whatever an object's author has
    /// written into it: what is behind the end of a line would be applied with the rights of who restores.</summary>
    static void Note(HistoryQuestion asked, string text) => asked.Out.WriteLine("# " + ControlCharacters.Escape(text));

    /// <summary>The last version before a deletion says that it is being deleted: this is the newest one before that.
    /// Null where there is none any more.</summary>
    static async Task<JsonObject?> BeforeAsync(HistoryQuestion asked, Change change, long revision)
    {
        var request = new ChangesRequest
        {
            Key = change.Key,
            Before = new() { Revision = revision + 1 },
            WithBackups = true,
        };
        await foreach (var answer in asked.AskAsync((history, headers) => history.Changes(request, headers)))
        foreach (var earlier in answer.Changes.Where(earlier => earlier.After is not null))
            if (KubernetesObject.Read(earlier.After.Value) is { } version && !ObjectSelection.IsBeingDeleted(version))
                return version;
        return null;
    }
}
