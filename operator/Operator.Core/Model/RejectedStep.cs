using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// A step that Kubernetes rejected, or that another actor keeps reverting. Later rules proceed without it (see
/// <see cref="Blocking"/>).
/// </summary>
/// <param name="Since">The time of the first rejection with this message.</param>
/// <param name="At">The time of the last attempt.</param>
public sealed record RejectedStep(Reason Reason, string Message, DateTime Since, DateTime At)
{
    /// <summary>
    /// How long a rejection must persist to count as permanent. A transient error must not fail a deployment that is
    /// waiting for the cluster.
    /// </summary>
    static readonly TimeSpan PersistenceThreshold = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Whether the step has been rejected repeatedly for at least <see cref="PersistenceThreshold"/>.
    /// </summary>
    internal bool IsPersistent => At - Since >= PersistenceThreshold;

    internal bool IsDue(DateTime now) => ExponentialBackoff.HasElapsed(Since, At, now);
}
