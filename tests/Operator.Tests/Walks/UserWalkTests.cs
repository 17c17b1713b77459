using Xunit;

namespace Operator.Tests;

/// <summary>Runs random walks of user actions.</summary>
[AlsoInSoak(Shard.OperatorWalks)]
public sealed class UserWalkTests
{
    static readonly int[] Regressions = [641898614];

    [Fact]
    public void Random_user_actions_never_lose_or_hide_data() =>
        WalkRun.Run(Seeds.For(fixedCount: 1, newCount: 1, soakCount: 20, Regressions), steps: 5, seed => new UserWalk(
            seed
        ));
}
