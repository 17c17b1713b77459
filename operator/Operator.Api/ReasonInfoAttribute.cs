namespace Operator.Api;

/// <summary>Classifies the reasons that a field declaration defines.</summary>
/// <param name="guide">A section in <see cref="Troubleshooting"/>. Every reason that can stall needs one.</param>
[AttributeUsage(AttributeTargets.Field)]
public sealed class ReasonInfoAttribute(ReasonClass @class, string? guide = null) : Attribute
{
    public ReasonClass Class { get; } = @class;
    public string? Guide { get; } = guide;

    /// <summary>How long the cause may last before the object is Stalled; negative if it never stalls. A cause that is
    /// normal for a while gets 300 s if nothing reports that it will never end.</summary>
    public int GraceSeconds { get; init; } = @class == ReasonClass.NeedsAction ? 30 : -1;
}

/// <summary>Determines the requeue interval, the event type, and Reconciling versus Stalled.</summary>
public enum ReasonClass
{
    /// <summary>The desired state is reached.</summary>
    Settled,

    /// <summary>A normal change is in progress.</summary>
    InProgress,

    /// <summary>The spec or the operator's configuration asks to wait, possibly for days.</summary>
    Waiting,

    /// <summary>A fault that the operator or Kubernetes is expected to repair.</summary>
    Recovering,

    /// <summary>A fault that persists until a user acts.</summary>
    NeedsAction,
}

/// <summary>Links to the sections of the troubleshooting guide.</summary>
public static class Troubleshooting
{
    public const string Page = "operator/docs/trouble.md",
        Spec = $"{Page}#the-spec-and-kubernetes-objects",
        Pods = $"{Page}#pods-and-updates",
        Quorum = $"{Page}#members-and-quorum",
        Storage = $"{Page}#storage",
        Security = $"{Page}#secrets-certificates-and-authentication",
        Backups = $"{Page}#backups-restores-and-migration";
}
