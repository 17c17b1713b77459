using System.Text;
using Google.Protobuf;
using Store.History.Kubernetes;
using Store.State.History;
using Store.State.Mvcc;

namespace Store.History.Activity;

/// <summary>The revisions during which a namespace was being deleted.</summary>
/// <param name="First">The write that set the deletion timestamp, or the first readable revision after it.</param>
/// <param name="Last">The deletion of the Namespace, or the maximum value if it is still terminating.</param>
/// <param name="IsPartial">Whether the deletion began before the readable history.</param>
sealed record NamespaceDeletion(long First, long Last, bool IsPartial)
{
    public bool IsTerminating => Last == long.MaxValue;
}

/// <summary>
/// Finds the deletions of namespaces. Kubernetes first marks the Namespace, then deletes its objects, and removes the
/// Namespace last, which can be minutes later.
/// </summary>
/// <param name="readable">The caller's range. Namespaces outside it are not read.</param>
/// <param name="after">Deletions that ended at or before this revision are ignored.</param>
sealed class NamespaceDeletions(HistoryReader reader, KeySpan readable, long after)
{
    const int MaxCached = 20_000,
        MaxValuesPerNamespace = 200;

    /// <summary>Bounds the work per change. The changes of older deletions are listed as ordinary ones.</summary>
    const int MaxDeletionsPerNamespace = 32;

    /// <summary>How long before the deletion of an encrypted Namespace its updates count as part of it.</summary>
    const long EncryptedWindowMs = 5 * 60_000;

    readonly Dictionary<(ByteString, string), NamespaceDeletion[]> known = [];
    readonly long oldest = reader.Oldest.Revision;

    /// <summary>The number of values that have been decoded.</summary>
    public int ValuesRead { get; private set; }

    public NamespaceDeletion[] Of(ByteString prefix, string name)
    {
        if (known.TryGetValue((prefix, name), out var deletions))
            return deletions;
        if (known.Count == MaxCached)
            known.Clear();
        byte[] key = [.. prefix.Span, .. "namespaces/"u8, .. Encoding.UTF8.GetBytes(name)];
        return known[(prefix, name)] =
            readable.Contains(key) && reader.Histories(key, [], after, 1) is [var history]
                ? [.. Find(history).Take(MaxDeletionsPerNamespace)]
                : [];
    }

    IEnumerable<NamespaceDeletion> Find(KeyHistory history)
    {
        var budget = ValuesRead + MaxValuesPerNamespace;
        for (var last = history.Count - 1; last >= 0 && history.RevisionAt(last) > after; last--)
        {
            var isDeleted = history.IsDeletion(last);
            if (!isDeleted && (last < history.Count - 1 || !IsMarked(history, last, deletedMs: null)))
                continue;
            var first = last;
            var deletedMs = isDeleted ? reader.TimeOf(history.RevisionAt(last)) : default(long?);
            while (history.RevisionAt(first) > oldest && ValuesRead < budget && IsMarked(history, first - 1, deletedMs))
                first--;
            var start = history.RevisionAt(first);
            var end = isDeleted ? history.RevisionAt(last) : long.MaxValue;
            yield return new(Math.Max(start, oldest + 1), end, IsPartial: start <= oldest);
            if (ValuesRead >= budget)
                yield break;
        }
    }

    bool IsMarked(in KeyHistory history, int index, long? deletedMs)
    {
        if (index < 0 || history.IsDeletion(index))
            return false;
        var isCreation = history.IsCreation(index) && history.RevisionAt(index) > oldest;
        if (isCreation || reader.Read(history, index) is not { } stored)
            return false;
        ValuesRead++;
        return YamlValue.Read(stored.Value, out _) is { } read
            ? read["metadata"].Field("deletionTimestamp") is not null
            : deletedMs - reader.TimeOf(history.RevisionAt(index)) < EncryptedWindowMs;
    }
}
