using Operator.Api.Schema;

namespace Operator.Api;

public sealed record HealingSpec
{
    public const string Automatic = "Automatic",
        Manual = "Manual";

    [Doc("Automatic replaces members that are gone; with Manual status names them and a person removes them.")]
    [Default(Automatic)]
    [OneOf(Automatic, Manual)]
    public string Mode { get; init; } = Automatic;

    [Doc("How long a member whose disk is empty or lost is left before it is replaced.")]
    [Default(0)]
    [Range(0, 86400)]
    public int DiskLostAfterSeconds { get; init; }

    [Doc(
        "How long a member whose node does not come back is left before it is replaced, from when Kubernetes"
            + " calls its pod unready."
    )]
    [Default(120)]
    [Range(10, 86400)]
    public int NodeLostAfterSeconds { get; init; } = 120;
}
