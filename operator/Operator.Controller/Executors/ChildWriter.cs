using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>Writes rendered child objects of every kind, and records what the API server stored
/// (<see cref="Drift"/>).</summary>
sealed class ChildWriter(ObjectWriter writer, DriftReporter drift)
{
    /// <summary>Controllers update the status of these objects at any time.</summary>
    const int Attempts = 5;

    readonly ClusterView view = writer.View;

    public async Task<ReconcileError?> WriteAsync<T>(T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var name = rendered.Name();
        for (var attempt = 1; ; attempt++)
        {
            var (live, unread) = await writer.GetAsync<T>(name);
            if (unread is { NotFound: false })
                return unread;
            if (live is not null && !writer.IsOurs(live, rendered))
                return new ResourceConflictError(rendered.Kind, name);
            // It was rendered as a new one. The next reconcile finds it, and keeps its bootstrap mode and template.
            var isUnseen = live is V1StatefulSet && view.StatefulSets.All(set => set.Uid() != live.Uid());
            var (stored, error) = live is null
                ? await writer.ApplyAsync(rendered)
                : await writer.MergeAsync<T>(name, isUnseen ? Fields.Labels(live, rendered) : Patch(live, rendered));
            if (error is { Conflict: true } && attempt < Attempts)
                continue;
            if (stored is null)
                return error;
            if (live is not null && Drift.IsOn(live) && Drift.Fields(live, stored) is [_, ..] fields)
                drift.Report(view, rendered.Kind, name, fields);
            if (!isUnseen && Drift.IsOn(stored))
            {
                var checksum = Fields.Annotation(stored.Uid(), Annotations.Checksum, Drift.Checksum(stored));
                (stored, error) = await writer.MergeAsync<T>(name, checksum);
            }

            if (stored is null || live is null)
                return ObjectWriter.IgnoreOutdated(error);
            return drift.Count(view, rendered.Kind, name, Drift.IsOn(stored) ? "unstable" : Drift.Checksum(live));
        }
    }

    /// <summary>Stops or starts a member. The rest of its StatefulSet stays as it is, including any drift.</summary>
    public Task<ReconcileError?> ScaleAsync(Step.ScaleStatefulSet scale)
    {
        var set = KubernetesJson.Deserialize<V1StatefulSet>(
            KubernetesJson.Serialize(view.StatefulSets.First(set => set.Uid() == scale.Uid))
        );
        var hasDrifted = Drift.IsOn(set);
        if (hasDrifted && !view.Spec.Suspend)
            drift.Report(view, V1StatefulSet.KubeKind, set.Name(), ["spec.replicas"]);
        set.Spec.Replicas = scale.Replicas;
        var checksum = hasDrifted ? set.GetAnnotation(Annotations.Checksum) : Drift.Checksum(set);
        var patch = Fields.Annotation(scale.Uid, Annotations.Checksum, checksum);
        patch["spec"] = new Fields { ["replicas"] = scale.Replicas };
        return writer.PatchAsync<V1StatefulSet>(set.Name(), patch);
    }

    /// <summary>The resource version keeps a concurrent change out of the checksum.</summary>
    Fields Patch(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> wanted)
    {
        var patch = Drift.Patch(live, wanted);
        var metadata = patch["metadata"] ??= new JsonObject();
        var annotations = metadata["annotations"] ??= new JsonObject();
        metadata["resourceVersion"] = live.Metadata.ResourceVersion;
        annotations[Annotations.Checksum] = wanted.GetAnnotation(Annotations.Checksum);
        if (live is V1StatefulSet set)
        {
            var pod = view.Pods.FirstOrDefault(pod => pod.Name() == $"{set.Name()}-0");
            annotations[Annotations.AcceptedRevisions] = PodRevision.AcceptedNext(set, pod);
        }

        return new Fields(patch.Select(field => KeyValuePair.Create(field.Key, (object?)field.Value)));
    }
}
