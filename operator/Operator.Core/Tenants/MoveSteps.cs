using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tenants;

/// <summary>A step of a tenant's move. The other cluster is the one that does not serve the tenant.</summary>
public closed record MoveStep(string Description) : TenantStep(Description)
{
    /// <summary>Writes status.clusterRef and status.move.</summary>
    /// <param name="Event">The reason of the event that reports the change, or <c>null</c> for no event.</param>
    public sealed record WriteStatus(TenantClusterReference Host, TenantMoveStatus? Move, string? Event, string Message)
        : MoveStep(Message)
    {
        /// <summary>The reason of the only event of a move that has the type Warning.</summary>
        public const string Abandoned = "MoveAbandoned";
    }

    /// <summary>A replication request to the source or the target.</summary>
    public closed record LinkChange(string Description) : MoveStep(Description);

    /// <summary>Makes the target replicate the tenant, or gives its link the current URLs and credentials.</summary>
    public sealed record Follow() : LinkChange("connecting the target to the source");

    public sealed record SwitchOver() : LinkChange("requesting the switchover");

    /// <param name="Force">Whether the target removes its link even if it cannot unfence the source.</param>
    public sealed record Cancel(bool Force) : LinkChange("stopping the replication");

    public sealed record Unfence() : LinkChange("resuming the tenant at the source");

    /// <summary>Runs a step in the other cluster's store or namespace.</summary>
    public sealed record InOtherCluster(TenantStep Step) : MoveStep($"{Step} in the other cluster");
}

/// <summary>The next step of a move, the reason why it waits, or neither if the tenant is not moving.</summary>
/// <param name="Progress">
/// The cause for the Reconciling or Stalled condition. Together with a step, it means that the step is a retry.
/// </param>
sealed record MovePlan(TenantStep? Step = null, ConditionValue? Progress = null)
{
    /// <summary>
    /// Whether the step precedes all other work. The tenant may be fenced, so a rejected Secret must not delay it.
    /// </summary>
    public bool IsUrgent { get; init; }

    public static readonly MovePlan None = new();

    public static MovePlan Urgent(TenantStep step) => new(step) { IsUrgent = true };

    public static implicit operator MovePlan(TenantStep step) => new(step);

    public static implicit operator MovePlan(ConditionValue progress) => new(Step: null, progress);
}
