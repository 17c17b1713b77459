using Xunit;

namespace Chaos.Tests;

/// <summary>README.md in this directory describes the suite.</summary>
public sealed class ChaosTests(ITestOutputHelper output)
{
    static readonly TimeSpan Duration = TimeSpan.FromMinutes(2);

    /// <summary>One run with both modes is shorter than two, which would each set up and restore a cluster.</summary>
    [Fact]
    [AlsoInSoak(Shard.Chaos)]
    public Task Three_members_keep_their_guarantees_before_and_after_authentication_is_enabled() =>
        RunAsync(members: 3, Authentication.Later, TimeSpan.FromSeconds(Selection.Size(normal: 45, soak: 75)));

    [Fact]
    [Soak(Shard.Chaos)]
    public Task Three_members_keep_their_guarantees_without_authentication() =>
        RunAsync(members: 3, Authentication.Off, Duration);

    [Fact]
    [Soak(Shard.Chaos)]
    public Task Five_members_keep_their_guarantees_with_authentication() =>
        RunAsync(members: 5, Authentication.On, Duration);

    [Fact]
    [Soak(Shard.Chaos)]
    public Task Five_members_keep_their_guarantees_without_authentication() =>
        RunAsync(members: 5, Authentication.Off, Duration);

    [Fact]
    [Soak(Shard.Chaos)]
    public Task One_member_keeps_its_guarantees_before_and_after_authentication_is_enabled() =>
        RunAsync(members: 1, Authentication.Later, TimeSpan.FromSeconds(75));

    [Fact]
    [Soak(Shard.Chaos)]
    public Task The_checks_accept_etcd() => RunAsync(Product.Etcd, members: 3, soakRuns: 1);

    [Fact]
    [Soak(Shard.Integrity)]
    public Task Damaged_members_recover() =>
        RunAsync(
            Product.Store,
            members: 3,
            soakRuns: 2,
            Fault.Named("bit flip", "reverted data", "I/O errors", "defragmentation", "compaction", "connection resets")
        );

    [Fact]
    [Soak(Shard.Upgrades)]
    public Task An_upgrade_from_the_last_release_can_be_rolled_back_and_finalized_during_faults() =>
        RunAsync(soakRuns: 2, seed => new(Product.Store, Members: 3, seed, Duration / 3)
            {
                Name = "upgrade",
                Program = Binaries.PreviousStore,
                Procedure = UpgradeProcedure.Steps,
                // Version 0.1.0 can stream a revision before its other responses show it.
                StreamsRanges = false,
            });

    Task RunAsync(int members, Authentication authentication, TimeSpan duration) =>
        RunAsync(soakRuns: 1, seed => new(Product.Store, members, seed, duration) { Authentication = authentication });

    Task RunAsync(Product product, int members, int soakRuns, IReadOnlyList<Fault>? faults = null) =>
        RunAsync(soakRuns, seed => new(product, members, seed, Duration) { Faults = faults ?? Fault.All });

    async Task RunAsync(int soakRuns, Func<int, RunOptions> optionsFor)
    {
        foreach (var seed in Seeds.For(fixedCount: 0, newCount: 1, soakRuns))
        {
            output.WriteLine(Seeds.Replay(seed));
            var report = await ChaosRun.RunAsync(optionsFor(seed));
            Assert.True(report.Verdict.Violations is [], report.ToString());
            Assert.True(
                report.Verdict.Compared > Math.Max(1_000, 0.9 * report.Verdict.Responses),
                $"Too little was checked. {report}"
            );
            Assert.True(report.Paths.All(path => path.Count > 0), $"A path was not reached. {report}");
            output.WriteLine(report.Summary);
        }
    }
}
