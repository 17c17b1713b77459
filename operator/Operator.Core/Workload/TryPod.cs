using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Checks whether Kubernetes would admit this pod in place of the old one.</summary>
/// <param name="Template">Identifies the template that it is created from.</param>
/// <param name="Admitted">Its spec with what admission is expected to add.</param>
public sealed record TryPod(V1Pod Pod, string Template, V1PodSpec Admitted, V1Pod Old)
    : Step($"asking Kubernetes whether it would make pod {Pod.Metadata.Name} anew")
{
    public override string ToString() => $"TryPod {Pod.Metadata.Name}";
}
