using Xunit;

namespace Operator.Tests;

/// <summary>
/// Runs random walks through the StoreCluster schema. SPEC_WALKS sets the number of walks, SPEC_WALK_STEPS their
/// length, and SPEC_WALK_SEED the first seed. SPEC_WALK_STORY prints the log of every walk.
/// </summary>
[Trait("Length", "Long")]
public sealed class SpecWalkTests(ITestOutputHelper output)
{
    [Fact]
    public void Any_sequence_of_spec_changes_converges_to_the_state_of_a_new_cluster()
    {
        var walks = new WalkRun("SPEC_WALK", walks: 2, steps: 8);
        var (steps, rejected) = (0, 0);
        walks.Run(
            output,
            nameof(SpecWalkTests),
            seed => new SpecWalk(seed),
            walk => (steps, rejected) = (steps + walk.Steps, rejected + walk.Rejected)
        );
        output.WriteLine($"{steps} spec changes, {rejected} rejected by the API server");
    }
}
