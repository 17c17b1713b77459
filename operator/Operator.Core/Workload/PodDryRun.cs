using k8s;
using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>
/// The result of checking whether Kubernetes would admit a member's new pod. A StatefulSet accepts any template, so the
/// check runs before the old pod is deleted.
/// </summary>
/// <param name="Template">The template fingerprint, as in <see cref="Annotations.TemplateHash"/>.</param>
/// <param name="Rejection">The rejection, or <c>null</c> if the pod would be admitted.</param>
public sealed record PodDryRun(string Template, Decision.Decline? Rejection, DateTime At) : Observation.OfDryRun
{
    /// <summary>
    /// How long a result stays valid. Results expire because a user may create a missing ServiceAccount or raise a
    /// quota at any time.
    /// </summary>
    static readonly TimeSpan Validity = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The UID of the old pod if the result depends on that pod's quota usage, or <c>null</c> otherwise.
    /// </summary>
    public string? ReplacedPodUid { get; init; }

    /// <summary>
    /// Returns the dry run step, or the cached rejection from an earlier dry run. Returns <c>null</c> if the member's
    /// pod can be recreated from this StatefulSet.
    /// </summary>
    internal static Decision? Check(ClusterView view, MemberHealth member, V1StatefulSet rendered)
    {
        var template = rendered.Spec.Template.Metadata.Annotations[Annotations.TemplateHash];
        var old = member.Pod!;
        return
            view.DryRun is { } result
            && result.Template == template
            // A rejection applies to all members. Otherwise, the dry runs of different members would overwrite each
            // other's results indefinitely.
            && (result.Rejection is not null || (result.ReplacedPodUid ?? old.Uid()) == old.Uid())
            && view.ObservedAt - result.At < Validity
            ? result.Rejection
            : new DryRunPod(Pod(rendered), template, Admitted(member, Pod(rendered).Spec), old);
    }

    /// <summary>
    /// Copies the fields that admission controllers added to the old pod: injected containers, the default priority
    /// class and the runtime overhead. Injected containers can be identified only while the old template exists.
    /// </summary>
    static V1PodSpec Admitted(MemberHealth member, V1PodSpec spec)
    {
        var old = member.Pod!.Spec;
        var template = member.StatefulSet!.Spec.Template.Spec;
        IEnumerable<V1Container> Injected(Func<V1PodSpec, IList<V1Container>?> list) =>
            member.CurrentTemplate == member.RunningTemplate
                ? (list(old) ?? []).ExceptBy(
                    (list(template) ?? []).Concat(list(spec) ?? []).Select(own => own.Name),
                    one => one.Name
                )
                : [];
        spec.Containers = [.. spec.Containers, .. Injected(pod => pod.Containers)];
        spec.InitContainers = [.. Injected(pod => pod.InitContainers), .. spec.InitContainers ?? []];
        spec.PriorityClassName ??= template.PriorityClassName is null ? old.PriorityClassName : null;
        spec.Overhead ??= spec.RuntimeClassName == old.RuntimeClassName ? old.Overhead : null;
        return spec;
    }

    /// <summary>Builds the pod as the StatefulSet controller would create it.</summary>
    internal static V1Pod Pod(V1StatefulSet rendered)
    {
        var name = $"{rendered.Metadata.Name}-0";
        var template = rendered.Spec.Template;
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

public static class PodDryRunView
{
    extension(ClusterView view)
    {
        /// <summary>The result of the last dry run, or <c>null</c> if there has been none.</summary>
        public PodDryRun? DryRun =>
            view.Observations.DryRun switch
            {
                PodDryRun observed => observed,
                null => null,
            };
    }
}
