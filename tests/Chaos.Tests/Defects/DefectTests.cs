using Xunit;
using Xunit.Sdk;

namespace Chaos.Tests;

/// <summary>Shows that the suite can fail, by running it on builds with deliberate bugs.</summary>
public sealed class DefectTests(ITestOutputHelper output)
{
    const int MaxRuns = 5;

    [Fact]
    public void Every_defect_matches_one_place_in_the_source() =>
        Assert.All(Defect.All, defect =>
            Assert.Equal(2, File.ReadAllText(Repository.At("store", defect.File)).Split(defect.Original).Length)
        );

    /// <summary>The workload and the checks are unchanged. Selecting the faults only shortens the search.</summary>
    [Theory]
    [Soak(Shard.ChaosDefects)]
    [InlineData("no-wal-fsync", nameof(Guarantee.RealTimeOrder), "total power loss")]
    [InlineData("no-read-index", nameof(Guarantee.RealTimeOrder), "partition")]
    [InlineData("dropped-event", nameof(Guarantee.Watches))]
    [InlineData("retry-applies-twice", nameof(Guarantee.AtMostOnce), "pause", "packet loss", "leadership transfer")]
    [InlineData("early-lease-expiry", nameof(Guarantee.Leases))]
    [InlineData("serving-before-replay", nameof(Guarantee.MonotonicRevision), "restart without a quorum")]
    public Task The_suite_detects_a_defect(string defect, string guarantee, params string[] faults) =>
        DetectAsync(defect, Enum.Parse<Guarantee>(guarantee), Authentication.On, faults);

    /// <summary>Only the swap of an anonymous caller can bypass the log.</summary>
    [Fact]
    [Soak(Shard.ChaosDefects)]
    public async Task The_suite_detects_a_failed_swap_without_a_read_index()
    {
        var found = await DetectAsync(
            "stale-failed-swap",
            Guarantee.RealTimeOrder,
            Authentication.Off,
            ["stale member"]
        );
        Assert.True(found.Evidence[^1].IsFailedSwap, found.ToString());
    }

    [Fact]
    [Soak(Shard.ChaosDefects)]
    public async Task The_system_call_trace_detects_a_missing_directory_fsync()
    {
        var renames = await RenameTests.TraceAsync(await DefectiveBuild.ProgramAsync("no-directory-fsync"));
        Assert.Contains(renames, rename => !rename.IsSynced && Path.GetExtension(rename.Target) == ".wal");
    }

    async Task<Violation> DetectAsync(
        string defect,
        Guarantee guarantee,
        Authentication authentication,
        string[] faults
    )
    {
        var program = await DefectiveBuild.ProgramAsync(defect);
        foreach (var seed in Seeds.For(fixedCount: 0, newCount: MaxRuns, soakCount: MaxRuns))
        {
            var options = new RunOptions(Product.Store, Members: 3, seed, TimeSpan.FromSeconds(20))
            {
                Name = defect,
                Program = program,
                Authentication = authentication,
                Faults = Fault.Named(faults),
                ChecksRecovery = false,
            };
            var report = await ChaosRun.RunAsync(options);
            output.WriteLine(report.ToString());
            if (report.Verdict.Violations.FirstOrDefault(violation => violation.Guarantee == guarantee) is { } found)
                return found;
        }
        throw FailException.ForFailure($"No run violated {guarantee}.");
    }
}
