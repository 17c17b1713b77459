using System.Runtime.InteropServices;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Operator.Controller.KubernetesApi;

/// <summary>Limits the bytes that the caches hold, per namespace and in total. Otherwise one tenant could exhaust the
/// operator's memory with many objects that are each within their own limit.</summary>
/// <param name="maxBytes">Of JSON of one namespace; in memory it is two to three times as much.</param>
sealed class CacheQuota(long maxBytes)
{
    /// <summary>What a small object takes besides its text.</summary>
    const int ObjectBytes = 1 << 10;

    /// <summary>Of those of one kind and namespace that find no room, so many are named in their status. What is wrong
    /// with each takes a kilobyte, and a tenant can make a hundred thousand.</summary>
    internal const int MaxReported = 1000;

    readonly Lock gate = new();
    readonly Dictionary<(string Kind, ObjectKey Key), long> sizes = [];
    readonly Dictionary<string, long> used = [];

    /// <summary>How often an object of our own kinds found no room since the last list.</summary>
    readonly Dictionary<(string Kind, string Namespace), int> refused = [];

    /// <summary>By all namespaces together.</summary>
    long total;

    /// <summary>An eighth of the process's memory: with the chart's limit that is room for some 300 StoreClusters with
    /// three members each.</summary>
    public static CacheQuota OfProcess() => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <returns>What was read, or that there is no room for it. Neither where too many have none: it is as if there
    /// were no such object.</returns>
    public Reading<T> Take<T>(Reading<T> read, JsonElement item)
        where T : class
    {
        if (read.Object is not IKubernetesObject<V1ObjectMeta> { Metadata: { } metadata })
            return read;
        var (kind, key) = (ResourceKind.Of<T>().Kind, new ObjectKey(metadata.NamespaceProperty ?? "", metadata.Name));
        if (HasTaken(kind, key, BytesOf<T>(item), keepsFormer: ObjectReader.IsCustom<T>()))
            return read;
        // Others are made by the operator as well, and it would make again what it does not see.
        if (ObjectReader.IsCustom<T>() && IsOneTooMany(kind, key))
            return default;
        var why =
            $"there is no room for it: the operator keeps no more than {maxBytes >> 20} MiB of the"
            + $" objects of a namespace, and {2 * maxBytes >> 20} MiB of those of all; delete some,"
            + " take long annotations away, or give the operator more memory. It looks again every few minutes";
        return new Reading<T>(null, ObjectReader.Name<T>(item, why) with { OverQuota = true });
    }

    /// <summary>Before a list, which tells of all anew.</summary>
    /// <param name="namespace">That is listed; null for all.</param>
    public void ResetRejections<T>(string? @namespace)
    {
        lock (gate)
        {
            foreach (var counted in refused.Keys.Where(counted => IsIn<T>(counted, @namespace)).ToList())
                refused.Remove(counted);
        }
    }

    /// <summary>Whether there are objects that nobody was told of. Only a list finds them when there is room.</summary>
    /// <inheritdoc cref="ResetRejections"/>
    public bool HasUnreported<T>(string? @namespace)
    {
        lock (gate)
            return refused.Any(counted => counted.Value > MaxReported && IsIn<T>(counted.Key, @namespace));
    }

    static bool IsIn<T>((string Kind, string Namespace) counted, string? @namespace) =>
        counted.Kind == ResourceKind.Of<T>().Kind && (@namespace ?? counted.Namespace) == counted.Namespace;

    /// <summary>One whose version before is kept is always named: else it would be taken for deleted.</summary>
    bool IsOneTooMany(string kind, ObjectKey key)
    {
        lock (gate)
        {
            if (sizes.ContainsKey((kind, key)))
                return false;
            var count = refused[(kind, key.Namespace)] = refused.GetValueOrDefault((kind, key.Namespace)) + 1;
            return count > MaxReported;
        }
    }

    public void Free<T>(ObjectKey key)
    {
        lock (gate)
            Free((ResourceKind.Of<T>().Kind, key));
    }

    /// <summary>After a list: nobody will say of the others that they are gone.</summary>
    /// <param name="namespace">That was listed; null for all.</param>
    public void KeepOnly<T>(string? @namespace, Func<ObjectKey, bool> isThere)
    {
        var kind = ResourceKind.Of<T>().Kind;
        lock (gate)
        {
            var gone = sizes.Keys.Where(item =>
                item.Kind == kind && (@namespace ?? item.Key.Namespace) == item.Key.Namespace && !isThere(item.Key)
            );
            foreach (var item in gone.ToList())
                Free(item);
        }
    }

    /// <param name="keepsFormer">The cache goes on with the version before: see
    /// <see cref="ObjectCache{T}.Reject"/>.</param>
    bool HasTaken(string kind, ObjectKey key, long bytes, bool keepsFormer)
    {
        lock (gate)
        {
            var more = bytes - sizes.GetValueOrDefault((kind, key));
            var ofNamespace = used.GetValueOrDefault(key.Namespace) + more;
            if (more > 0 && !HasCapacity(ofNamespace, total + more))
            {
                if (!keepsFormer)
                    Free((kind, key));
                return false;
            }

            sizes[(kind, key)] = bytes;
            used[key.Namespace] = ofNamespace;
            total += more;
            return true;
        }
    }

    /// <summary>All namespaces together hold as much as two that are full. Half of one more is for those that hold
    /// little. So the fullest give way first: however many tenants fill theirs, a small one finds room.</summary>
    bool HasCapacity(long ofNamespace, long ofAll)
    {
        var isSmall = ofNamespace <= maxBytes / 16;
        return ofNamespace <= maxBytes && ofAll <= (isSmall ? 5 : 4) * maxBytes / 2;
    }

    void Free((string Kind, ObjectKey Key) item)
    {
        if (!sizes.Remove(item, out var bytes))
            return;
        total -= bytes;
        var @namespace = item.Key.Namespace;
        if ((used[@namespace] -= bytes) == 0)
            used.Remove(@namespace);
    }

    /// <summary>Without what is not kept: see <see cref="ObjectReader"/> and <see cref="ObjectCache{T}"/>.</summary>
    static long BytesOf<T>(JsonElement item)
    {
        static long Of(JsonElement parent, string field) =>
            parent.TryGetProperty(field, out var value) ? JsonMarshal.GetRawUtf8Value(value).Length : 0;
        return ObjectBytes
            + (
                ObjectReader.IsCustom<T>()
                    ? Of(item, "spec") + Of(item, "status")
                    : JsonMarshal.GetRawUtf8Value(item).Length - Of(item.GetProperty("metadata"), "managedFields")
            );
    }
}
