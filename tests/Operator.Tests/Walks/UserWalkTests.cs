using Xunit;

namespace Operator.Tests;

/// <summary>
/// Runs random walks of user actions. USER_WALKS sets the number of walks, USER_WALK_STEPS their length, and
/// USER_WALK_SEED the first seed.
/// </summary>
public sealed class UserWalkTests(ITestOutputHelper output)
{
    [Fact]
    public void Random_user_actions_never_lose_or_hide_data()
    {
        var actions = 0;
        new WalkRun("USER_WALK", walks: 3, steps: 5).Run(
            output,
            nameof(UserWalkTests),
            seed => new UserWalk(seed),
            walk => actions += walk.Actions
        );
        output.WriteLine($"{actions} actions");
    }
}
