using Xunit;

namespace Operator.Tests;

/// <summary>
/// Crashes the operator before and after each of its writes, and verifies that the restarted operator reaches the same
/// final state.
/// </summary>
[Tier2]
[AlsoInSoak(Shard.OperatorCrashes)]
public sealed class CrashTests(ITestOutputHelper output)
{
    static readonly int? ConfiguredStride = Selection.Size<int?>(normal: null, soak: 1);

    /// <summary>
    /// Returns the number of writes between crash points. A stride of 1 tests a crash at every write, as in <c>make
    /// soak</c>. Testing all crash points takes 15 minutes, so by default a scenario has about five, of which the last
    /// two are tested. The earlier ones are mostly in the bootstrap that all scenarios share.
    /// </summary>
    static int Stride(Scenario scenario, int writes) =>
        ConfiguredStride ?? (1 + (writes / 5)) * scenario.CrashStrideFactor;

    /// <summary>
    /// Returns the crash timings to test for a write: <c>true</c> to crash before the write, and <c>false</c> to crash
    /// after it. A crash before a write is almost equivalent to a crash after the previous write. By default, it is
    /// therefore tested only for the first write.
    /// </summary>
    static bool[] CrashTimings(int write) => ConfiguredStride is not null || write == 0 ? [true, false] : [false];

    public static TheoryData<string> Scenarios => [.. Scenario.Names];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void A_crash_at_any_write_leads_to_the_same_final_state(string name)
    {
        var scenario = Scenario.Of(name);
        using var baseline = new Simulation();
        scenario.Run(baseline);
        var expected = WorldState.Of(baseline);
        var writes = baseline.Writes.Writes.ToList();
        baseline.Run(TimeSpan.FromMinutes(10));
        Assert.Empty(baseline.Writes.Writes.Skip(writes.Count));
        output.WriteLine($"{writes.Count} writes: {string.Join(", ", writes)}");
        var crashPoints =
            from write in Enumerable.Range(0, writes.Count)
            where write % Stride(scenario, writes.Count) == 0
            from before in CrashTimings(write)
            select (write, before);
        // Each crash point runs in its own simulation.
        var failures = (ConfiguredStride is null ? crashPoints.TakeLast(2) : crashPoints)
            .AsParallel()
            .AsOrdered()
            .Select(crashPoint =>
                RunWithCrash(scenario, expected, crashPoint.write, crashPoint.before, $"{writes[crashPoint.write]}")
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
                AssertSameState(expected, WorldState.Of(simulation), at);
            })
                is { } failure
            ? $"{at}: {failure.Message}"
            : null;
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
