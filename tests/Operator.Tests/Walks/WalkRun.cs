using Xunit;

namespace Operator.Tests;

/// <summary>Represents one random walk, which logs its actions for the failure message.</summary>
interface IWalk : IDisposable
{
    string History { get; }

    void Run(int steps);
}

static class WalkRun
{
    /// <summary>Runs one walk for each seed. A failure includes the walk's actions.</summary>
    public static void Run(IReadOnlyList<int> seeds, int steps, Func<int, IWalk> create) => Seeds.Run(seeds, seed =>
        {
            using var walk = create(seed);
            if (Record.Exception(() => walk.Run(steps)) is { } failure)
                Assert.Fail(
                    $"{(failure is Xunit.Sdk.IAssertionException ? failure.Message : failure)}\n{walk.History}"
                );
        });
}
