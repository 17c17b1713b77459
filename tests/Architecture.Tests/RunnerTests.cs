using Testing.Running;
using Xunit;

namespace Architecture.Tests;

/// <summary>Verifies that a run passes only if every test has run and passed.</summary>
public sealed class RunnerTests : IDisposable
{
    static readonly string FaultySuite = Repository.Built("tests/FaultySuite", "FaultySuite");

    readonly DirectoryInfo reports = Directory.CreateTempSubdirectory("runner-");

    [Fact]
    public async Task A_run_with_only_passing_tests_passes() => Assert.True((await RunAsync("Passes")).HasPassed);

    [Fact]
    [Tier2]
    public async Task A_run_without_tests_fails() => Assert.False((await RunAsync("DoesNotExist")).HasPassed);

    [Theory]
    [InlineData("FailsOnlyTheFirstTime", "Failed: FaultySuite.Faults.FailsOnlyTheFirstTime")]
    [InlineData("FailsWithAControlCharacter", "Failed: FaultySuite.Faults.FailsWithAControlCharacter")]
    [InlineData("IsKilled", "test methods have no result")]
    [InlineData("ExitsSuccessfully", "test methods have no result")]
    [InlineData("IsSkipped", "NotExecuted: FaultySuite.Faults.IsSkipped")]
    [InlineData("IsExplicit", "No tier runs this test")]
    [InlineData("IsInNoTier", "No tier runs this test")]
    [InlineData("FailsAfterItsServerHasExited", "--- the server exited with code 3\nlast words")]
    [Tier2]
    public async Task A_faulty_test_fails_the_run(string method, string message)
    {
        File.Delete(Path.Combine(Path.GetDirectoryName(FaultySuite)!, "has-run"));
        var summary = await RunAsync("Passes", method);
        Assert.False(summary.HasPassed);
        Assert.Contains(message, summary.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public async Task The_summary_ends_with_the_name_message_and_line_of_each_failure()
    {
        var summary = await RunAsync("Passes", "FailsAfterItsServerHasExited");
        Assert.Matches(
            @"1 passed, 1 failed\nFailed: .*ServerHasExited\nAssert.Equal.*\n.*\n.*\n.*Faults.cs:line \d+\n$",
            summary.ToString()
        );
    }

    [Theory]
    [InlineData(null, false, "1 3")]
    [InlineData(null, true, "1 2 3 chaos")]
    [InlineData("2", false, "2 3")]
    [InlineData("2", true, "2 3 chaos")]
    [InlineData("3", true, "3 chaos")]
    public void A_test_runs_in_its_tier_and_shard(string? tier, bool hasShard, string expected)
    {
        Dictionary<string, IReadOnlyCollection<string>> traits = new()
        {
            [Selection.TierTrait] = tier is null ? [] : [tier],
            [Selection.ShardTrait] = hasShard ? [nameof(Shard.Chaos)] : [],
        };
        Selection[] selections = [new(1), new(2), new(3), .. Selection.Shards];
        Assert.Equal(expected, string.Join(' ', selections.Where(selection => selection.Contains(traits))));
    }

    /// <summary>Otherwise its tests of tier 1 would run nowhere, because tier 2 does not repeat them.</summary>
    [Fact]
    public void A_suite_that_tier_1_does_not_build_is_entirely_in_a_later_tier()
    {
        var built = File.ReadAllText(Repository.At("tests/tier1.slnf"));
        Assert.Empty(
            from suite in Project.All.Values
            where suite.Name.EndsWith(".Tests", StringComparison.Ordinal)
            where !built.Contains($"/{suite.Name}.csproj", StringComparison.Ordinal)
            where !suite.SourceFiles.Any(file => File.ReadLines(file).Contains("[assembly: Tier2]"))
            select suite.Name
        );
    }

    [Fact]
    public void The_seeds_of_consecutive_nights_do_not_overlap()
    {
        var firstSeeds = Enumerable.Range(0, 31).Select(day => Seeds.Derive(new DateOnly(2027, 1, 1).AddDays(day)));
        List<int> sorted = [.. firstSeeds.Order()];
        Assert.All(sorted.Zip(sorted.Skip(1)), pair => Assert.InRange(pair.Second - pair.First, 10_000, int.MaxValue));
    }

    [Fact]
    public void New_seeds_change_with_the_source_but_not_with_its_documentation()
    {
        reports.CreateSubdirectory("operator");
        var store = reports.CreateSubdirectory("store").FullName;
        File.WriteAllText(Path.Combine(store, "Program.cs"), "one");
        var first = Seeds.Derive(reports.FullName);
        File.WriteAllText(Path.Combine(store, "README.md"), "text");
        File.WriteAllText(
            Path.Combine(reports.CreateSubdirectory("store/docs/images").FullName, "chart.svg"),
            "<svg/>"
        );
        Assert.Equal(first, Seeds.Derive(reports.FullName));
        File.WriteAllText(Path.Combine(store, "Program.cs"), "two");
        Assert.NotEqual(first, Seeds.Derive(reports.FullName));
    }

    public void Dispose() => reports.Delete(recursive: true);

    async Task<RunSummary> RunAsync(params string[] methods)
    {
        var suite = new Suite(FaultySuite, new(1), reports.FullName);
        return new([await suite.RunAsync(["--filter-method", .. methods.Select(method => $"*.{method}")])]);
    }
}
