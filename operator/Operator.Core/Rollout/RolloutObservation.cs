using Operator.Core.Model;

namespace Operator.Core.Rollout;

/// <summary>The cluster's share in the operator-wide limit on concurrent rollouts.</summary>
public sealed record RolloutObservation
{
    /// <summary>Whether it may take up what a new operator brings (<see cref="RolloutThrottle"/>).</summary>
    public bool IsAdmitted { get; init; } = true;
}

public static class RolloutView
{
    extension(ClusterView view)
    {
        public RolloutObservation Rollout => view.Observed<RolloutObservation>() ?? new();
    }
}
