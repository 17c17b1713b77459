using Operator.Api.Schema;

namespace Operator.Api;

public sealed record DisruptionSpec
{
    public const string Quorum = "Quorum",
        None = "None";

    [Doc(
        "If set to Quorum, the operator maintains a PodDisruptionBudget that prevents node drains from breaking quorum."
            + " None creates no PodDisruptionBudget."
    )]
    [Default(Quorum)]
    [OneOf(Quorum, None)]
    public string Budget { get; init; } = Quorum;
}
