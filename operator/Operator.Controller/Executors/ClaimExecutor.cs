using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Changes volume claims by merge patches: other controllers have fields on them that apply would have to know
/// of.</summary>
sealed class ClaimExecutor(KubeApi api, Caches caches)
{
    readonly ObjectWriter writer = new(api);

    /// <returns>Null, or what went wrong.</returns>
    public Task<string?> ExecuteAsync(ClusterView view, Step.ClaimChange step, CancellationToken cancellation) =>
        step switch
        {
            Step.DeleteClaim delete => DeleteAsync(view, delete, cancellation),
            Step.ResizeClaim resize => ResizeAsync(view, resize, cancellation),
            Step.ModifyClaim modify => ModifyAsync(view, modify, cancellation),
            Step.MarkClaim mark => MarkAsync(view, mark, cancellation),
            Step.OwnClaim own => writer.OwnAsync(view, (own.Claim, own.Uid, own.Owned), caches.Claims, cancellation),
            _ => throw new InvalidOperationException($"{step.GetType().Name} is no step about volume claims"),
        };

    Task<string?> PatchAsync(ClusterView view, string claim, Fields patch, CancellationToken cancellation) =>
        writer.PatchAsync(ObjectWriter.Key(view, claim), patch, caches.Claims, cancellation);

    /// <summary>A cache that lags may not know of the pod yet: it was made a moment ago, and its member is removed
    /// already. So Kubernetes itself is asked.</summary>
    async Task<string?> DeleteAsync(ClusterView view, Step.DeleteClaim delete, CancellationToken cancellation)
    {
        var pod = await api.GetAsync<V1Pod>(ObjectWriter.Key(view, delete.Member.Pod), cancellation);
        if (pod.Value is { } there)
            caches.Pods.Upsert(there);
        if (pod.Error is not { NotFound: true })
            return pod.Error?.ToString();
        if (delete.UnboundVersion is not null)
        {
            // It may be about to make a pod, which would wait for this claim for good.
            var set = await api.GetAsync<V1StatefulSet>(ObjectWriter.Key(view, delete.Member.ToString()), cancellation);
            if (set.Error is not { NotFound: true })
                return set.Error?.ToString();
        }

        return ObjectWriter.Words(
            await api.DeleteAsync<V1PersistentVolumeClaim>(
                ObjectWriter.Key(view, delete.Claim),
                delete.Uid,
                delete.UnboundVersion,
                graceSeconds: null,
                cancellation
            )
        );
    }

    async Task<string?> ResizeAsync(ClusterView view, Step.ResizeClaim resize, CancellationToken cancellation)
    {
        var requests = new Fields { ["storage"] = resize.Size.Text };
        var patch = new Fields
        {
            ["metadata"] = new Fields { ["uid"] = resize.Uid },
            ["spec"] = new Fields { ["resources"] = new Fields { ["requests"] = requests } },
        };
        return await PatchAsync(view, resize.Claim, patch, cancellation) is { } refused
            ? $"volume claim {resize.Claim} cannot have {resize.Size}: {refused}; where the StorageClass cannot"
                + " grow volumes, set spec.storage.size back to what they have"
            : null;
    }

    Task<string?> ModifyAsync(ClusterView view, Step.ModifyClaim modify, CancellationToken cancellation)
    {
        var patch = new Fields
        {
            ["metadata"] = new Fields { ["uid"] = modify.Uid },
            ["spec"] = new Fields { ["volumeAttributesClassName"] = modify.AttributesClass },
        };
        return PatchAsync(view, modify.Claim, patch, cancellation);
    }

    Task<string?> MarkAsync(ClusterView view, Step.MarkClaim mark, CancellationToken cancellation)
    {
        // By an older state of the claim, the word that its member is leaving would be taken away again.
        var judged = view.Claims.First(claim => claim.Metadata.Name == mark.Claim).Metadata;
        var metadata = new Fields
        {
            ["resourceVersion"] = judged.ResourceVersion,
            ["annotations"] = mark.Mark.ToAnnotations(),
        };
        return PatchAsync(view, mark.Claim, new Fields { ["metadata"] = metadata }, cancellation);
    }
}
