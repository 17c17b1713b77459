using Xunit;

namespace Operator.Tests;

/// <summary>Runs random walks of StoreRestores.</summary>
[Tier2]
[AlsoInSoak(Shard.OperatorWalks)]
public sealed class RestoreWalkTests
{
    [Fact]
    public void Random_restores_never_run_two_incarnations_at_once_and_the_cluster_recovers() =>
        WalkRun.Run(
            Seeds.For(fixedCount: 1, newCount: 1, soakCount: 20, regressions: [268572633, 179479110, 181238848]),
            steps: 5,
            seed => new RestoreWalk(seed)
        );
}
