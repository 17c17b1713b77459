using Operator.Api;

namespace Operator.Core.Model;

/// <summary>A step that Kubernetes refused, or that somebody undoes each time. The rules below go on without it
/// (<see cref="Blocking"/>).</summary>
/// <param name="Since">When it was first refused, in the same words.</param>
/// <param name="At">When it was last tried.</param>
public sealed record RefusedStep(Reason Reason, string Why, DateTime Since, DateTime At)
{
    /// <summary>An error that passes by itself is not to end anybody's waiting for the cluster.</summary>
    static readonly TimeSpan Lasting = TimeSpan.FromSeconds(10);

    /// <summary>Whether it was refused again and again.</summary>
    internal bool Lasts => At - Since >= Lasting;

    internal bool IsDue(DateTime now) => ExponentialBackoff.IsOver(Since, At, now);
}
