using Operator.Api.Schema;

namespace Operator.Api;

public sealed record HealingSpec
{
    public const string Automatic = "Automatic",
        Manual = "Manual";

    [Doc(
        "If set to Automatic, the operator replaces lost members and members that violate spec.spread. If set to"
            + " Manual, it only reports them in the status, and an administrator must replace them."
    )]
    [Default(Automatic)]
    [OneOf(Automatic, Manual)]
    public string Mode { get; init; } = Automatic;

    [Doc("Number of seconds to wait before replacing a member whose disk is empty or lost.")]
    [Default(0)]
    [Range(0, 86400)]
    public int DiskLostAfterSeconds { get; init; }

    [Doc(
        "Number of seconds to wait before replacing a member whose node is unavailable, counted from when Kubernetes"
            + " marks its pod as not ready. A member that violates spec.spread is replaced after the same time."
    )]
    [Default(120)]
    [Range(10, 86400)]
    public int NodeLostAfterSeconds { get; init; } = 120;
}
