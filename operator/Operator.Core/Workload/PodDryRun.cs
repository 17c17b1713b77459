using k8s;
using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Whether Kubernetes would admit a member's new pod. A StatefulSet accepts any template, so this is checked
/// before the old pod is deleted.</summary>
/// <param name="Template">As in <see cref="Annotations.Render"/>.</param>
/// <param name="Refusal">Null if the pod would be admitted.</param>
public sealed record PodDryRun(string Template, Decision.Decline? Refusal, DateTime At)
{
    /// <summary>A missing ServiceAccount may have been created since, or a quota raised.</summary>
    static readonly TimeSpan Validity = TimeSpan.FromSeconds(30);

    /// <summary>The uid of the old pod where a quota makes the result depend on it; null otherwise.</summary>
    public string? Replaces { get; init; }

    /// <summary>Null if the member's pod may be replaced by one of this StatefulSet.</summary>
    internal static Decision? Of(ClusterView view, MemberHealth member, V1StatefulSet rendered)
    {
        var (template, old) = (rendered.Spec.Template.Metadata.Annotations[Annotations.Render], member.Pod!);
        return
            view.Observed<PodDryRun>() is { } trial
            && trial.Template == template
            // A refusal holds for all members. Otherwise their trials would displace each other without end.
            && (trial.Refusal is not null || (trial.Replaces ?? old.Uid()) == old.Uid())
            && view.ObservedAt - trial.At < Validity
            ? trial.Refusal
            : new TryPod(Pod(rendered), template, Admitted(member, Pod(rendered).Spec), old);
    }

    /// <summary>Adds what admission added to the old pod: injected containers, the default priority class and the
    /// runtime's overhead. Injected containers can be identified only while the old template exists.</summary>
    static V1PodSpec Admitted(MemberHealth member, V1PodSpec spec)
    {
        var (old, template) = (member.Pod!.Spec, member.Set!.Spec.Template.Spec);
        IEnumerable<V1Container> Injected(Func<V1PodSpec, IList<V1Container>?> list) =>
            member.Held == member.Running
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

    /// <summary>As the StatefulSet's controller would make it.</summary>
    internal static V1Pod Pod(V1StatefulSet rendered)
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
