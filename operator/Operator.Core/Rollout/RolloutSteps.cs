using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Rollout;

/// <summary>Records a new default image, which members use from then on unless the spec sets an image.</summary>
public sealed record AdoptDefaultImage(string Image) : Step.Journal($"adopting the default image {Image}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            DefaultImage = Image,
        };
}

/// <summary>Records a failed update, so that members use the stable spec until the desired template changes.</summary>
/// <param name="Failed">The fingerprint of the template that failed.</param>
public sealed record RollBack(string Failed, string Cause)
    : Step.Journal($"rolling back to the last working template: {Cause}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Update = status.Update! with { Failed = Failed, Message = Cause },
        };
}
