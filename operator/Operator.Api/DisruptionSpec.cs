using Operator.Api.Schema;

namespace Operator.Api;

public sealed record DisruptionSpec
{
    public const string Quorum = "Quorum",
        None = "None";

    [Doc("Quorum keeps a PodDisruptionBudget that lets no drain take the quorum; None keeps none.")]
    [Default(Quorum)]
    [OneOf(Quorum, None)]
    public string Budget { get; init; } = Quorum;
}
