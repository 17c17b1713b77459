using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>
/// Writes rendered child objects of every kind, and records a checksum of what the API server stored (see
/// <see cref="Drift"/>).
/// </summary>
sealed class ChildWriter(ObjectWriter writer, DriftReporter drift)
{
    /// <summary>
    /// The maximum number of attempts for a write. Conflicts are expected, because other controllers update the status
    /// of these objects at any time.
    /// </summary>
    const int MaxAttempts = 5;

    readonly ClusterView view = writer.View;

    public async Task<ReconcileError?> WriteAsync<T>(T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var name = rendered.Name();
        for (var attempt = 1; ; attempt++)
        {
            var (live, readError) = await writer.GetAsync<T>(name);
            if (readError is { NotFound: false })
                return readError;
            if (live is not null && !writer.BelongsToCluster(live, rendered))
                return new ResourceConflictError(rendered.Kind, name);
            // If a member's StatefulSet was not observed, the planner rendered it as if it were new, so patch only its
            // labels. The next reconcile then finds the StatefulSet and preserves its bootstrap mode and template.
            var isUnobserved =
                live is V1StatefulSet
                && MemberName.Parse(view.Name, name) is not null
                && view.StatefulSets.All(set => set.Uid() != live.Uid());
            // The pod is read after its StatefulSet and not from the cache, which may lack it (see PodRevision).
            var pod = live is V1StatefulSet ? await writer.GetAsync<V1Pod>($"{name}-0") : default;
            if (pod.Error is { NotFound: false })
                return pod.Error;
            var (stored, error) = live is null
                ? await writer.ApplyAsync(rendered)
                : await writer.MergeAsync<T>(
                    name,
                    isUnobserved ? Fields.Labels(live, rendered) : Patch(live, rendered, pod.Value)
                );
            if (error is { Conflict: true } && attempt < MaxAttempts)
                continue;
            if (stored is null)
                return error;
            if (live is not null && Drift.HasDrifted(live) && Drift.Fields(live, stored) is [_, ..] fields)
                drift.Report(view, rendered.Kind, name, fields);
            if (!isUnobserved && Drift.HasDrifted(stored))
            {
                var checksum = Fields.Annotation(stored.Uid(), Annotations.Checksum, Drift.Checksum(stored));
                (stored, error) = await writer.MergeAsync<T>(name, checksum);
            }

            if (stored is null || live is null)
                return ObjectWriter.IgnoreOutdated(error);
            return drift.Count(view, rendered.Kind, name, Drift.HasDrifted(stored) ? "unstable" : Drift.Checksum(live));
        }
    }

    /// <summary>
    /// Stops or starts a member by scaling its StatefulSet. The other fields are left unchanged, even if they have
    /// drifted.
    /// </summary>
    public Task<ReconcileError?> ScaleAsync(Step.ScaleStatefulSet scale)
    {
        var set = KubernetesJson.Deserialize<V1StatefulSet>(
            KubernetesJson.Serialize(view.StatefulSets.First(set => set.Uid() == scale.Uid))
        );
        var hasDrifted = Drift.HasDrifted(set);
        if (hasDrifted && !view.Spec.Suspend)
            drift.Report(view, V1StatefulSet.KubeKind, set.Name(), ["spec.replicas"]);
        set.Spec.Replicas = scale.Replicas;
        var checksum = hasDrifted ? set.GetAnnotation(Annotations.Checksum) : Drift.Checksum(set);
        var patch = Fields.Annotation(scale.Uid, Annotations.Checksum, checksum);
        patch["spec"] = new Fields { ["replicas"] = scale.Replicas };
        return writer.PatchAsync<V1StatefulSet>(set.Name(), patch);
    }

    /// <summary>
    /// Builds the patch that corrects drift. It includes the resource version, so that a concurrent change cannot end
    /// up in the checksum.
    /// </summary>
    static Fields Patch(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> desired, V1Pod? pod)
    {
        var patch = Drift.Patch(live, desired);
        var metadata = patch["metadata"] ??= new JsonObject();
        var annotations = metadata["annotations"] ??= new JsonObject();
        metadata["resourceVersion"] = live.Metadata.ResourceVersion;
        annotations[Annotations.Checksum] = desired.GetAnnotation(Annotations.Checksum);
        if (live is V1StatefulSet set)
            annotations[Annotations.AcceptedRevisions] = PodRevision.NextAccepted(set, pod);
        return new Fields(patch.Select(field => KeyValuePair.Create(field.Key, (object?)field.Value)));
    }
}
