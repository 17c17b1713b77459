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

    /// <summary>The bugs that tier 2 searches for: one each in applying, reading and watching.</summary>
    static readonly Bug[] InTier2 = [Bug.ApplyTwice, Bug.ReadWithoutQuorum, Bug.WatchSkips];

    public static IEnumerable<TheoryDataRow<Bug>> Bugs =>
        Enum.GetValues<Bug>()
            .Where(bug => bug != Bug.None)
            .Select(bug => new TheoryDataRow<Bug>(bug))
            .Select(row => InTier2.Contains(row.Data) ? row : row.With(new SoakAttribute(Shard.Simulation)));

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
