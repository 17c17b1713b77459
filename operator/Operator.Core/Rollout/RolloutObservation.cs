using Operator.Core.Model;

namespace Operator.Core.Rollout;

/// <summary>The cluster's state with respect to the operator-wide limit on concurrent rollouts.</summary>
public sealed record RolloutObservation : Observation.OfRollout
{
    /// <summary>
    /// Whether the cluster may roll out the changes of a new operator version (see <see cref="RolloutThrottle"/>).
    /// </summary>
    public bool IsAdmitted { get; init; } = true;
}

public static class RolloutView
{
    extension(ClusterView view)
    {
        public RolloutObservation Rollout =>
            view.Observations.Rollout switch
            {
                RolloutObservation observed => observed,
                null => new(),
            };
    }
}
