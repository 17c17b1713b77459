using Operator.Api;

namespace Operator.Tests;

static class InvalidSpecs
{
    /// <summary>
    /// Returns the spec with an error that admission does not detect: an update window on February 30.
    /// </summary>
    public static StoreClusterSpec Of(StoreClusterSpec spec) =>
        spec with
        {
            Update = spec.Update with { Windows = [new() { Schedule = "0 0 30 2 *", DurationSeconds = 3600 }] },
        };
}
