using Xunit;

namespace Store.Simulation.Tests;

/// <summary>
/// Verifies that the simulator's checks are effective: each injected bug must be detected within a bounded number of
/// seeds.
/// </summary>
[Tier2]
public sealed class BugTests
{
    const int MaxSeeds = 600;

    /// <summary>The bugs that take the most seeds to detect, which only <c>make soak</c> searches for.</summary>
    static readonly Bug[] Rare =
    [
        Bug.ProposeInLaterTerm,
        Bug.SnapshotOutlivesTerm,
        Bug.OnlyResponsesInReverse,
        Bug.ForgetTrimmedSpans,
    ];

    public static IEnumerable<TheoryDataRow<Bug>> Bugs =>
        Enum.GetValues<Bug>()
            .Where(bug => bug != Bug.None)
            .Select(bug => new TheoryDataRow<Bug>(bug))
            .Select(row => Rare.Contains(row.Data) ? row.With(new SoakAttribute(Shard.Simulation)) : row);

    [Theory]
    [MemberData(nameof(Bugs))]
    public void The_simulator_detects_an_injected_bug(Bug bug)
    {
        for (var seed = 1; seed <= MaxSeeds; seed++)
        {
            try
            {
                World.Run(new() { Seed = seed, Bug = bug });
            }
            catch (SimulationFailureException caught)
            {
                TestContext.Current.SendDiagnosticMessage($"{bug} was detected with seed {seed}: {caught.Message}");
                return;
            }
        }
        Assert.Fail($"{bug} was not detected within {MaxSeeds} seeds");
    }
}
