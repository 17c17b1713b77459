using k8s;
using k8s.Models;

namespace Operator.Core;

/// <summary>What Kubernetes said when it was asked whether it would make a pod of a template.</summary>
/// <remarks>A StatefulSet takes any template, and only its pod is looked at:
///   1. a container without an image is added to spec.podTemplate;
///   2. the first member's pod is deleted, and no other is made in its place.
/// So it is asked before a pod is deleted, and nobody is restarted for what it refuses.</remarks>
/// <param name="Template">As <see cref="Annotations.Render"/> names it.</param>
/// <param name="Refusal">Null when it would make the pod.</param>
public sealed record PodTrial(string Template, string? Refusal, DateTime At)
{
    /// <summary>What was missing may be there now, a ServiceAccount, say; or the other way round.</summary>
    static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(30);

    /// <summary>Null when a pod of this StatefulSet may be deleted for its template.</summary>
    internal static Decision? Of(ClusterView view, V1StatefulSet rendered)
    {
        var template = rendered.Spec.Template.Metadata.Annotations[Annotations.Render];
        if (view.Trial is not { } trial || trial.Template != template || view.ObservedAt - trial.At >= AskAgain)
            return new Decision.Act(new Step.TryPod(Pod(rendered), template));
        return trial.Refusal is { } refusal
            ? new Decision.Decline(
                Reason.PodRejected,
                $"Kubernetes refuses pods of the new template, so nobody is restarted: {refusal}"
            )
            : null;
    }

    /// <summary>As the StatefulSet's controller would make it.</summary>
    static V1Pod Pod(V1StatefulSet rendered)
    {
        var (name, template) = ($"{rendered.Metadata.Name}-0", rendered.Spec.Template);
        var spec = KubernetesJson.Deserialize<V1PodSpec>(KubernetesJson.Serialize(template.Spec));
        var data = new V1PersistentVolumeClaimVolumeSource { ClaimName = $"data-{name}" };
        spec.Volumes = [.. spec.Volumes, new V1Volume { Name = "data", PersistentVolumeClaim = data }];
        return new V1Pod
        {
            ApiVersion = "v1",
            Kind = "Pod",
            Metadata = new V1ObjectMeta
            {
                Name = name,
                NamespaceProperty = rendered.Metadata.NamespaceProperty,
                Labels = template.Metadata.Labels,
                Annotations = template.Metadata.Annotations,
            },
            Spec = spec,
        };
    }
}
