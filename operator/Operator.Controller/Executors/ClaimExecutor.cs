using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>Changes PVCs with merge patches, because other controllers own some of their fields.</summary>
sealed class ClaimExecutor(ObjectWriter writer)
{
    public Task<ReconcileError?> ExecuteAsync(Step.ClaimChange step) =>
        step switch
        {
            Step.DeleteClaim delete => DeleteAsync(delete),
            Step.ResizeClaim resize => ResizeAsync(resize),
            Step.ModifyClaim modify => PatchSpecAsync(
                modify.Claim,
                modify.Uid,
                "volumeAttributesClassName",
                modify.AttributesClass
            ),
            Step.MarkClaim mark => MarkAsync(mark),
            Step.SetClaimOwner own => writer.SetOwnedAsync<V1PersistentVolumeClaim>(own.Claim, own.Uid, own.Owned),
        };

    /// <summary>
    /// Deletes a PVC if its pod does not exist. The pod is looked up on the API server, because a pod that was just
    /// created may not be in the cache yet.
    /// </summary>
    async Task<ReconcileError?> DeleteAsync(Step.DeleteClaim delete)
    {
        var pod = await writer.RefreshAsync<V1Pod>(delete.Member.Pod);
        if (pod.Error is not { NotFound: true })
            return pod.Error;
        if (delete.UnboundVersion is not null)
        {
            // If the StatefulSet exists, it may be about to create a pod, which would wait forever for the deleted PVC.
            var set = await writer.GetAsync<V1StatefulSet>(delete.Member.ToString());
            if (set.Error is not { NotFound: true })
                return set.Error;
        }

        return await writer.DeleteAsync<V1PersistentVolumeClaim>(delete.Claim, delete.Uid, delete.UnboundVersion);
    }

    async Task<ReconcileError?> ResizeAsync(Step.ResizeClaim resize)
    {
        const string remedy =
            "if the StorageClass does not allow volume expansion, set spec.storage.size back to the current size";
        var resources = new Fields { ["requests"] = new Fields { ["storage"] = resize.Size.Text } };
        return await PatchSpecAsync(resize.Claim, resize.Uid, "resources", resources) is { } error
            ? new WrappedError($"cannot resize PVC {resize.Claim} to {resize.Size}", error, remedy)
            : null;
    }

    Task<ReconcileError?> PatchSpecAsync(string claim, string uid, string field, object? value) =>
        writer.PatchAsync<V1PersistentVolumeClaim>(
            claim,
            new Fields
            {
                ["metadata"] = new Fields { ["uid"] = uid },
                ["spec"] = new Fields { [field] = value },
            }
        );

    Task<ReconcileError?> MarkAsync(Step.MarkClaim mark)
    {
        // A write based on a stale PVC could remove the annotation that marks its member as leaving.
        var version = writer.View.Claims.First(claim => claim.Name() == mark.Claim).ResourceVersion();
        var metadata = new Fields { ["resourceVersion"] = version, ["annotations"] = mark.Mark.ToAnnotations() };
        return writer.PatchAsync<V1PersistentVolumeClaim>(mark.Claim, new Fields { ["metadata"] = metadata });
    }
}
