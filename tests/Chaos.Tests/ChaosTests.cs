using Xunit;

namespace Chaos.Tests;

/// <summary>README.md in this directory describes the suite.</summary>
[Tier2]
public sealed class ChaosTests(ITestOutputHelper output)
{
    static readonly TimeSpan Duration = TimeSpan.FromMinutes(2);

    [Fact]
    [AlsoInSoak(Shard.Chaos)]
    public Task Three_members_keep_their_guarantees() => RunAsync(Product.Store, members: 3, soakRuns: 2);

    [Fact]
    [Soak(Shard.Chaos)]
    public Task Five_members_keep_their_guarantees() => RunAsync(Product.Store, members: 5, soakRuns: 2);

    [Fact]
    [Soak(Shard.Chaos)]
    public Task One_member_keeps_its_guarantees() => RunAsync(Product.Store, members: 1, soakRuns: 1);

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
            });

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
            output.WriteLine(report.Summary);
        }
    }
}
