using k8s;
using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Writes the status of an entity, compared-and-swapped on the version that the pass saw.</summary>
static class EntityStatus
{
    static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(20);

    /// <summary>It is gone, and the watch has yet to say so.</summary>
    static readonly TimeSpan Gone = TimeSpan.FromSeconds(1);

    /// <param name="entity">With its new status.</param>
    /// <returns>Null when it is written and in the cache; else how the pass ends.</returns>
    public static async Task<Result?> WriteAsync<T>(
        KubeApi api,
        ObjectCache<T> cache,
        Fence fence,
        T entity,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>, IHasStatus
    {
        fence.Require();
        var answer = await api.ReplaceStatusAsync(entity, cancellation);
        if (answer.Error is { Conflict: false, NotFound: false } error)
            return Result.Fail(error.ToString());
        // Somebody was faster. A watch may be long in telling: until then each pass would end here.
        var there = answer.Value ?? (await api.GetAsync<T>(ObjectCache<T>.KeyOf(entity), cancellation)).Value;
        if (there is not null)
            cache.Upsert(there);
        if (answer.Error is null)
            return null;
        return Result.After(there is null ? Gone : Soon);
    }
}
