using Xunit;

namespace Operator.Tests;

/// <summary>
/// Crashes the operator at its writes, and verifies that the restarted operator reaches the same final state.
/// </summary>
[Tier2]
public sealed class CrashTests(ITestOutputHelper output)
{
    static readonly string[] ScenariosOfTier2 =
    [
        "scale",
        "lost disk with authentication",
        "CA rotation",
        "migrated from etcd after a wrong endpoint is corrected",
        "restored in place",
    ];

    static readonly Lazy<List<string>> BootstrapWrites = new(() =>
    {
        using var simulation = new Simulation();
        Scenario.Of("bootstrap").Run(simulation);
        return [.. simulation.Writes.Writes.Select(write => $"{write}")];
    });

    /// <summary>Returns two of about five evenly spaced writes. The earlier ones are mostly in the bootstrap.</summary>
    static IEnumerable<(int Write, bool Before)> FewCrashPoints(Scenario scenario, List<string> writes) =>
        Enumerable
            .Range(0, writes.Count)
            .Where(write => write % ((1 + (writes.Count / 5)) * scenario.CrashStrideFactor) == 0)
            .SelectMany(write => write == 0 ? new[] { (write, true), (write, false) } : [(write, false)])
            .TakeLast(2);

    /// <summary>
    /// Returns a crash after every write, except for the first writes that the bootstrap scenario tests too. A crash
    /// before a write is almost equivalent to one after the previous write, so a seed selects a quarter of those.
    /// </summary>
    static IEnumerable<(int Write, bool Before)> AllCrashPoints(Scenario scenario, List<string> writes)
    {
        var shared = writes.Zip(BootstrapWrites.Value).TakeWhile(pair => pair.First == pair.Second).Count();
        var first = scenario.Name == "bootstrap" ? 0 : Math.Max(0, shared - 1);
        var selected = Seeds.One() % 4;
        return Enumerable
            .Range(first, writes.Count - first)
            .SelectMany(write => write % 4 == selected ? new[] { (write, true), (write, false) } : [(write, false)]);
    }

    /// <summary>Returns every third scenario, because all of them together take too long for one shard.</summary>
    public static IEnumerable<TheoryDataRow<string>> Scenarios(int first, Shard shard) =>
        Scenario
            .Names.Where((_, i) => i % 3 == first)
            .Select(name => new TheoryDataRow<string>(name))
            .Select(row => ScenariosOfTier2.Contains(row.Data) ? row : row.With(new SoakAttribute(shard)));

    [Theory]
    [AlsoInSoak(Shard.OperatorCrashesA)]
    [MemberData(nameof(Scenarios), 0, Shard.OperatorCrashesA)]
    public void A_crash_at_any_write_leads_to_the_same_final_state_in_group_A(string name) => AssertRecovery(name);

    [Theory]
    [AlsoInSoak(Shard.OperatorCrashesB)]
    [MemberData(nameof(Scenarios), 1, Shard.OperatorCrashesB)]
    public void A_crash_at_any_write_leads_to_the_same_final_state_in_group_B(string name) => AssertRecovery(name);

    [Theory]
    [AlsoInSoak(Shard.OperatorCrashesC)]
    [MemberData(nameof(Scenarios), 2, Shard.OperatorCrashesC)]
    public void A_crash_at_any_write_leads_to_the_same_final_state_in_group_C(string name) => AssertRecovery(name);

    void AssertRecovery(string name)
    {
        var scenario = Scenario.Of(name);
        using var baseline = new Simulation();
        scenario.Run(baseline);
        List<string> writes = [.. baseline.Writes.Writes.Select(write => $"{write}")];
        var expected = FinalState(baseline);
        baseline.Run(TimeSpan.FromMinutes(10));
        Assert.Empty(baseline.Writes.Writes.Skip(writes.Count));
        output.WriteLine($"{writes.Count} writes: {string.Join(", ", writes)}");
        var crashPoints =
            Selection.Current.Tier == 3 ? AllCrashPoints(scenario, writes) : FewCrashPoints(scenario, writes);
        // Each crash point runs in its own simulation.
        var failures = crashPoints
            .AsParallel()
            .AsOrdered()
            .Select(crashPoint =>
                RunWithCrash(scenario, expected, crashPoint.Write, crashPoint.Before, writes[crashPoint.Write])
            )
            .Where(failure => failure is not null)
            .ToList();
        Assert.True(failures.Count == 0, failures.FirstOrDefault());
    }

    /// <summary>
    /// Runs the scenario with one crash. Returns a description of the failure, or <c>null</c> on success.
    /// </summary>
    static string? RunWithCrash(Scenario scenario, string expected, int write, bool before, string description)
    {
        var at = $"crash {(before ? "before" : "after")} write {write} ({description})";
        using var simulation = new Simulation();
        simulation.Writes.CrashAt = (write, before);
        return
            Record.Exception(() =>
            {
                scenario.Run(simulation);
                Assert.Equal(1, simulation.Crashes);
                AssertSameState(expected, FinalState(simulation), at);
            })
                is { } failure
            ? $"{at}: {failure.Message}"
            : null;
    }

    /// <summary>A crash can follow the write that ends a scenario, so a restarted operator gets to run first.</summary>
    static string FinalState(Simulation simulation)
    {
        simulation.Run(TimeSpan.FromMilliseconds(400));
        return WorldState.Of(simulation);
    }

    internal static void AssertSameState(string expected, string actual, string when)
    {
        if (expected == actual)
            return;
        var (left, right) = (expected.Split('\n'), actual.Split('\n'));
        var first = Enumerable
            .Range(0, Math.Min(left.Length, right.Length))
            .FirstOrDefault(line => left[line] != right[line], Math.Min(left.Length, right.Length));
        static string LinesAround(string[] lines, int line) =>
            string.Join('\n', lines[Math.Max(0, line - 12)..Math.Min(lines.Length, line + 6)]);
        Assert.Fail(
            $"{when}: the final state differs."
                + $" Expected:\n{LinesAround(left, first)}\nActual:\n{LinesAround(right, first)}"
        );
    }
}
