using System.Runtime.InteropServices;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Limits the size of the caches, per namespace and in total. Otherwise, one tenant could exhaust the operator's memory
/// by creating many objects, each within the size limit for a single object.
/// </summary>
/// <param name="maxBytes">
/// The limit for one namespace, in bytes of JSON. In memory, an object takes two to three times its JSON size.
/// </param>
sealed class CacheQuota(long maxBytes)
{
    /// <summary>The estimated memory overhead of an object, in addition to its JSON size.</summary>
    const int ObjectBytes = 1 << 10;

    /// <summary>
    /// The maximum number of over-quota objects, per kind and namespace, for which an error is reported in the status.
    /// Each error uses a kilobyte of memory, and a tenant could create a hundred thousand objects.
    /// </summary>
    internal const int MaxReported = 1000;

    readonly Lock gate = new();
    readonly Dictionary<(string Kind, ObjectKey Key), long> sizes = [];
    readonly Dictionary<string, long> used = [];

    /// <summary>
    /// The number of custom resources that were rejected for exceeding the quota since the last list request.
    /// </summary>
    readonly Dictionary<(string Kind, string Namespace), int> rejections = [];

    /// <summary>The bytes used by all namespaces together.</summary>
    long total;

    /// <summary>
    /// Creates a quota of one eighth of the memory available to the process. With the Helm chart's memory limit, the
    /// quota is enough for about 300 StoreClusters with three members each.
    /// </summary>
    public static CacheQuota FromProcessMemory() => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    /// <summary>Charges an object against the quota.</summary>
    /// <returns>
    /// The object if it fits in the quota; otherwise, an over-quota error. If too many objects are over quota, the
    /// result is empty and the object is treated as nonexistent.
    /// </returns>
    public Decoded<T> Admit<T>(Decoded<T> read, JsonElement item)
        where T : class
    {
        if (read.Object is not IKubernetesObject<V1ObjectMeta> { Metadata: { } metadata })
            return read;
        var kind = ResourceKind.Of<T>().Kind;
        var key = new ObjectKey(metadata.NamespaceProperty ?? "", metadata.Name);
        if (TryReserve(kind, key, BytesOf<T>(item), keepsPrevious: ObjectReader.IsCustom<T>()))
            return read;
        // Only custom resources can be dropped silently. If a child object were dropped, the operator would try to
        // recreate it.
        if (ObjectReader.IsCustom<T>() && ExceedsReportLimit(kind, key))
            return default;
        var message =
            $"the operator's cache is full; it is limited to {maxBytes >> 20} MiB of objects per namespace and"
            + $" {2 * maxBytes >> 20} MiB in total. Delete objects, remove large annotations, or increase the"
            + $" operator's memory limit. The operator retries every few minutes";
        return new Decoded<T>(null, ObjectReader.DescribeUnreadable<T>(item, message) with { OverQuota = true });
    }

    /// <summary>
    /// Resets the rejection counts before a list request, because the response contains all objects again.
    /// </summary>
    /// <param name="namespace">The namespace that is listed, or <c>null</c> for all namespaces.</param>
    public void ResetRejections<T>(string? @namespace)
    {
        lock (gate)
        {
            foreach (var counted in rejections.Keys.Where(counted => IsInScope<T>(counted, @namespace)).ToList())
                rejections.Remove(counted);
        }
    }

    /// <summary>
    /// Returns whether any objects were dropped without being reported. Once quota is available, a new list request is
    /// required to find those objects.
    /// </summary>
    /// <inheritdoc cref="ResetRejections"/>
    public bool HasUnreported<T>(string? @namespace)
    {
        lock (gate)
            return rejections.Any(counted => counted.Value > MaxReported && IsInScope<T>(counted.Key, @namespace));
    }

    static bool IsInScope<T>((string Kind, string Namespace) counted, string? @namespace) =>
        counted.Kind == ResourceKind.Of<T>().Kind && (@namespace ?? counted.Namespace) == counted.Namespace;

    /// <summary>
    /// Counts a rejection, and returns whether the number of rejections exceeds the reporting limit. An object whose
    /// previous version is cached is always reported, because it would otherwise appear to be deleted.
    /// </summary>
    bool ExceedsReportLimit(string kind, ObjectKey key)
    {
        lock (gate)
        {
            if (sizes.ContainsKey((kind, key)))
                return false;
            var count = rejections[(kind, key.Namespace)] = rejections.GetValueOrDefault((kind, key.Namespace)) + 1;
            return count > MaxReported;
        }
    }

    public void Free<T>(ObjectKey key)
    {
        lock (gate)
            Free((ResourceKind.Of<T>().Kind, key));
    }

    /// <summary>
    /// Releases the quota used by objects that are missing from a list response, because no watch event will report
    /// their deletion.
    /// </summary>
    /// <param name="namespace">The namespace that was listed, or <c>null</c> for all namespaces.</param>
    public void ReleaseMissing<T>(string? @namespace, Func<ObjectKey, bool> exists)
    {
        var kind = ResourceKind.Of<T>().Kind;
        lock (gate)
        {
            var missing = sizes.Keys.Where(item =>
                item.Kind == kind && (@namespace ?? item.Key.Namespace) == item.Key.Namespace && !exists(item.Key)
            );
            foreach (var item in missing.ToList())
                Free(item);
        }
    }

    /// <summary>Reserves quota for an object. Returns <c>false</c> if the object does not fit.</summary>
    /// <param name="keepsPrevious">
    /// Whether the cache keeps the previous version of an object that does not fit. See
    /// <see cref="ObjectCache{T}.Reject"/>.
    /// </param>
    bool TryReserve(string kind, ObjectKey key, long bytes, bool keepsPrevious)
    {
        lock (gate)
        {
            var more = bytes - sizes.GetValueOrDefault((kind, key));
            var namespaceBytes = used.GetValueOrDefault(key.Namespace) + more;
            if (more > 0 && !HasCapacity(namespaceBytes, total + more))
            {
                if (!keepsPrevious)
                    Free((kind, key));
                return false;
            }

            sizes[(kind, key)] = bytes;
            used[key.Namespace] = namespaceBytes;
            total += more;
            return true;
        }
    }

    /// <summary>
    /// Returns whether the given usage is within the limits. The total limit is twice the namespace limit. For
    /// namespaces with low usage, the total limit is 2.5 times the namespace limit. A small namespace therefore has
    /// room regardless of how many tenants fill their quota.
    /// </summary>
    bool HasCapacity(long namespaceBytes, long totalBytes)
    {
        var isSmall = namespaceBytes <= maxBytes / 16;
        return namespaceBytes <= maxBytes && totalBytes <= (isSmall ? 5 : 4) * maxBytes / 2;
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

    /// <summary>
    /// Estimates the cached size of an object, excluding the fields that <see cref="ObjectReader"/> and
    /// <see cref="ObjectCache{T}"/> discard.
    /// </summary>
    static long BytesOf<T>(JsonElement item)
    {
        static long FieldBytes(JsonElement parent, string field) =>
            parent.TryGetProperty(field, out var value) ? JsonMarshal.GetRawUtf8Value(value).Length : 0;
        return ObjectBytes
            + (
                ObjectReader.IsCustom<T>()
                    ? FieldBytes(item, "spec") + FieldBytes(item, "status")
                    : JsonMarshal.GetRawUtf8Value(item).Length
                        - FieldBytes(item.GetProperty("metadata"), "managedFields")
            );
    }
}
