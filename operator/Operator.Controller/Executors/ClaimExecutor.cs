using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>Changes PVCs with merge patches, because other controllers own fields of them too.</summary>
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
            Step.OwnClaim own => writer.SetOwnedAsync<V1PersistentVolumeClaim>(own.Claim, own.Uid, own.Owned),
            _ => throw new InvalidOperationException($"no executor handles {step.GetType().Name}"),
        };

    /// <summary>Queries the API server first, because a stale cache may not have a pod that was just created.</summary>
    async Task<ReconcileError?> DeleteAsync(Step.DeleteClaim delete)
    {
        var pod = await writer.RefreshAsync<V1Pod>(delete.Member.Pod);
        if (pod.Error is not { NotFound: true })
            return pod.Error;
        if (delete.UnboundVersion is not null)
        {
            // The StatefulSet may be about to create a pod, which would wait for this PVC forever.
            var set = await writer.GetAsync<V1StatefulSet>(delete.Member.ToString());
            if (set.Error is not { NotFound: true })
                return set.Error;
        }

        return await writer.DeleteAsync<V1PersistentVolumeClaim>(delete.Claim, delete.Uid, delete.UnboundVersion);
    }

    async Task<ReconcileError?> ResizeAsync(Step.ResizeClaim resize)
    {
        const string remedy =
            "where the StorageClass cannot grow volumes, set spec.storage.size back to what they have";
        var resources = new Fields { ["requests"] = new Fields { ["storage"] = resize.Size.Text } };
        return await PatchSpecAsync(resize.Claim, resize.Uid, "resources", resources) is { } error
            ? new WrappedError($"volume claim {resize.Claim} cannot have {resize.Size}", error, remedy)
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
        // A write based on a stale PVC could remove the annotation that says that its member is leaving.
        var version = writer.View.Claims.First(claim => claim.Name() == mark.Claim).ResourceVersion();
        var metadata = new Fields { ["resourceVersion"] = version, ["annotations"] = mark.Mark.ToAnnotations() };
        return writer.PatchAsync<V1PersistentVolumeClaim>(mark.Claim, new Fields { ["metadata"] = metadata });
    }
}
