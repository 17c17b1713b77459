using Xunit;

namespace Operator.Tests;

/// <summary>
/// Runs random walks of StoreRestores. RESTORE_WALKS sets the number of walks, RESTORE_WALK_STEPS their length, and
/// RESTORE_WALK_SEED the first seed. RESTORE_WALK_STORY prints the log of every walk.
/// </summary>
[Trait("Length", "Long")]
public sealed class RestoreWalkTests(ITestOutputHelper output)
{
    [Fact]
    public void Random_restores_never_run_two_epochs_at_once_and_the_cluster_recovers()
    {
        var walks = new WalkRun("RESTORE_WALK", walks: 3, steps: 5);
        var restored = 0;
        walks.Run(output, nameof(RestoreWalkTests), seed => new RestoreWalk(seed), walk => restored += walk.Restored);
        output.WriteLine($"{restored} clusters were restored");
    }
}
