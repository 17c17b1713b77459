using k8s.Models;

namespace Operator.Core.Model;

/// <summary>The objects of a backup agent that does not run in its member's pod.</summary>
/// <param name="Pod">The pod that the StatefulSet controls, or <c>null</c> if there is none.</param>
public sealed record SeparateAgent(MemberName Member, V1StatefulSet StatefulSet, V1Pod? Pod)
{
    /// <summary>The UID of the object whose events explain why the agent does not run, or <c>null</c>.</summary>
    public string? Awaited =>
        StatefulSet.Spec.Replicas == 0 || Pod?.Status?.Phase == "Running" ? null : Pod?.Uid() ?? StatefulSet.Uid();
}
