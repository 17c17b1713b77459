using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Checks whether Kubernetes would admit this pod as a replacement for the member's current pod.</summary>
/// <param name="Template">The fingerprint of the template that the pod is created from.</param>
/// <param name="Admitted">The pod's spec, including the fields that admission controllers are expected to add.</param>
public sealed record DryRunPod(V1Pod Pod, string Template, V1PodSpec Admitted, V1Pod OldPod)
    : Step($"checking with a dry run whether pod {Pod.Metadata.Name} can be recreated")
{
    public override string ToString() => $"DryRunPod {Pod.Metadata.Name}";
}
