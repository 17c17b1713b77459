using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Rollout;

/// <summary>From now on members are made from it, where the spec names no image.</summary>
public sealed record TakeDefaultImage(string Image) : Step.Journal($"adopting the default image {Image}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            DefaultImage = Image,
        };
}

/// <summary>From here on members are made from the stable spec, until the wanted one is another.</summary>
/// <param name="Failed">The fingerprint of the template that failed.</param>
public sealed record RollBack(string Failed, string Why)
    : Step.Journal($"going back to the last template from which all served: {Why}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Update = status.Update! with { Failed = Failed, Message = Why },
        };
}
