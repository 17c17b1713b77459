using System.Text;
using Google.Protobuf;
using Store.Kubernetes.Deletions;
using Store.Kubernetes.Objects;
using Store.State.History;
using Store.State.Mvcc;

namespace Store.History.Activity;

/// <summary>
/// Finds the deletions of objects. If an object has contents or finalizers, Kubernetes first marks it, and removes its
/// key after the cleanup. That can be minutes later, or never.
/// </summary>
/// <param name="readable">The caller's range. Namespaces and CRDs outside it are not read.</param>
/// <param name="after">Deletions that ended at or before this revision are ignored.</param>
sealed class DeletionFinder(HistoryReader reader, KeySpan readable, long after)
{
    const int MaxCached = 20_000,
        MaxValuesPerKey = 200;

    /// <summary>Bounds the work per change. The changes of older deletions are listed as ordinary ones.</summary>
    const int MaxDeletionsPerKey = 32;

    /// <summary>
    /// How long before the deletion of an encrypted Namespace or CRD its updates count as part of it.
    /// </summary>
    const long EncryptedWindowMs = 5 * 60_000;

    readonly Dictionary<(ByteString, string, string), Deletion[]> containers = [];
    readonly long oldest = reader.Oldest.Revision;
    int valuesRead;

    /// <summary>The work that has been done so far, in index entries.</summary>
    public long Work { get; private set; }

    public Deletion[] OfNamespace(ByteString prefix, string name) => OfContainer(prefix, "namespaces", name);

    public Deletion[] OfDefinition(ByteString prefix, KubernetesResource resource) =>
        OfContainer(prefix, KubernetesResource.Definitions, resource.ToString());

    public Deletion[] Of(ChangedKey key) => Find(key.History, key.Directory.Resource!, key.Namespace);

    Deletion[] OfContainer(ByteString prefix, string directory, string name)
    {
        if (containers.TryGetValue((prefix, directory, name), out var deletions))
            return deletions;
        if (containers.Count == MaxCached)
            containers.Clear();
        byte[] key = [.. prefix.Span, .. Encoding.UTF8.GetBytes($"{directory}/{name}")];
        return containers[(prefix, directory, name)] =
            readable.Contains(key) && reader.Histories(key, [], after, 1) is [var history]
                ? Find(history, KubernetesResource.BuiltIn[directory], directory == "namespaces" ? name : "")
                : [];
    }

    Deletion[] Find(KeyHistory history, KubernetesResource resource, string namespaceName)
    {
        List<Deletion> found = [];
        var budget = valuesRead + MaxValuesPerKey;
        foreach (var last in Ends(history).Take(MaxDeletionsPerKey).TakeWhile(_ => valuesRead < budget))
        {
            var isDeleted = history.IsDeletion(last);
            var deletedMs =
                isDeleted && resource.IsContainer ? reader.TimeOf(history.RevisionAt(last)) : default(long?);
            var first = last;
            while (history.RevisionAt(first) > oldest && valuesRead < budget && IsMarked(history, first - 1, deletedMs))
                first--;
            var start = history.RevisionAt(first);
            var end = isDeleted ? history.RevisionAt(last) : long.MaxValue;
            found.Add(
                new(Math.Max(start, oldest + 1), end, start <= oldest, namespaceName, resource)
                {
                    Written = first > 0 ? history.RevisionAt(first - 1) : 0,
                }
            );
        }
        return [.. found];
    }

    /// <summary>Returns the index of the last change of each deletion, newest first.</summary>
    IEnumerable<int> Ends(KeyHistory history)
    {
        if (history.LastRevision > after && IsMarked(history, history.Count - 1, deletedMs: null))
            yield return history.Count - 1;
        for (var i = history.FirstUpdate - 1; i >= 0 && history.RevisionAt(i) > after; i--, Work++)
            if (history.IsDeletion(i))
                yield return i;
    }

    bool IsMarked(in KeyHistory history, int index, long? deletedMs)
    {
        if (index < 0 || history.IsDeletion(index))
            return false;
        var isCreation = history.IsCreation(index) && history.RevisionAt(index) > oldest;
        if (isCreation || reader.Read(history, index) is not { } stored)
            return false;
        valuesRead++;
        Work += KeyScanner.WorkOf(stored.Value);
        return ObjectMetadata.Read(stored.Value)?.IsTerminating
            ?? (deletedMs is not null && deletedMs - reader.TimeOf(history.RevisionAt(index)) < EncryptedWindowMs);
    }
}
