using Xunit;

namespace Operator.Tests;

/// <summary>Runs random walks through the StoreCluster schema.</summary>
[Tier2]
[AlsoInSoak(Shard.OperatorWalks)]
public sealed class SpecWalkTests
{
    [Fact]
    public void Any_sequence_of_spec_changes_converges_to_the_state_of_a_new_cluster() =>
        WalkRun.Run(
            Seeds.For(
                fixedCount: 0,
                newCount: 1,
                soakCount: 16,
                regressions:
                [
                    728146869,
                    369678452,
                    268572607,
                    286824290,
                    520025180,
                    179479100,
                    183126168,
                    507793836,
                    333515425,
                    333515434,
                    570293830,
                    880756851,
                    761558601,
                    753580021,
                    982644335,
                ]
            ),
            steps: 8,
            seed => new SpecWalk(seed)
        );
}
