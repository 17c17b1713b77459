namespace Operator.Api;

/// <summary>Assigns a <see cref="ReasonClass"/> to every reason in a field declaration.</summary>
/// <param name="guide">
/// A section in <see cref="Troubleshooting"/>. It is required for every reason that can cause an object to be reported
/// as Stalled.
/// </param>
[AttributeUsage(AttributeTargets.Field)]
public sealed class ReasonInfoAttribute(ReasonClass @class, string? guide = null) : Attribute
{
    public ReasonClass Class { get; } = @class;
    public string? Guide { get; } = guide;

    /// <summary>
    /// The number of seconds that the cause may last before the object is reported as Stalled. A negative value means
    /// that the object is never reported as Stalled. A cause that is normally transient should use 300 seconds, unless
    /// another mechanism reports when it becomes permanent.
    /// </summary>
    public int GraceSeconds { get; init; } = @class == ReasonClass.NeedsAction ? 30 : -1;
}

/// <summary>
/// The category of a reason. It determines the requeue interval, the event type, and whether the object is reported as
/// Reconciling or Stalled.
/// </summary>
public enum ReasonClass
{
    /// <summary>The desired state has been reached.</summary>
    Settled,

    /// <summary>A normal change is in progress.</summary>
    InProgress,

    /// <summary>
    /// The operator is waiting, possibly for days, as required by the spec or by its own configuration.
    /// </summary>
    Waiting,

    /// <summary>A fault that the operator or Kubernetes is expected to repair.</summary>
    Recovering,

    /// <summary>A fault that persists until a user acts.</summary>
    NeedsAction,
}

/// <summary>Links to the sections of the troubleshooting guide.</summary>
public static class Troubleshooting
{
    public const string Page = "operator/docs/troubleshooting.md",
        Spec = $"{Page}#the-spec-and-kubernetes-objects",
        Pods = $"{Page}#pods-and-updates",
        Quorum = $"{Page}#members-and-quorum",
        Storage = $"{Page}#storage",
        Security = $"{Page}#secrets-certificates-and-authentication",
        Tenants = $"{Page}#tenants",
        Standby = $"{Page}#standby-clusters",
        Backups = $"{Page}#backups-restores-and-migration";
}
