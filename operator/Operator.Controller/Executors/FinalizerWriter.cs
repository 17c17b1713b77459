using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Executors;

/// <summary>Adds or removes one of the operator's finalizers.</summary>
sealed class FinalizerWriter(KubeApi api, Caches caches)
{
    /// <summary>Reads the finalizers from the API server, because the cache omits those of other controllers.</summary>
    public async Task<ReconcileError?> SetAsync<T>(
        T item,
        string finalizer,
        bool isPresent,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var key = ObjectKey.Of(item);
        var (document, error) = await api.GetJsonAsync<T>(key, cancellation);
        using var live = document;
        if (live is null)
            return ObjectWriter.IgnoreOutdated(error);
        var all = ObjectReader.Field(ObjectReader.Field(live.RootElement, "metadata"), "finalizers");
        var finalizers = all.ValueKind == JsonValueKind.Array ? all.Deserialize<List<string>>()! : [];
        finalizers.Remove(finalizer);
        if (isPresent)
            finalizers.Add(finalizer);
        var metadata = new Fields
        {
            ["resourceVersion"] = item.ResourceVersion(),
            ["finalizers"] = finalizers.Count == 0 ? null : finalizers,
        };
        var response = await api.MergePatchAsync<T>(key, new() { ["metadata"] = metadata }, cancellation);
        // If the last finalizer was removed, the response describes an object that no longer exists.
        return ObjectWriter.IgnoreOutdated((isPresent ? caches.Update(response) : response).Error);
    }
}
