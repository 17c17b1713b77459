using Xunit;

namespace Chaos.Tests;

/// <summary>Runs two sites of three members through rounds that each combine a procedure with disturbances.</summary>
[Soak(Shard.ChaosSites)]
public sealed class SiteChaosTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Two_sites_keep_their_guarantees_through_every_procedure()
    {
        foreach (var seed in Seeds.For(fixedCount: 0, newCount: 1, soakCount: 6))
        {
            output.WriteLine(Seeds.Replay(seed));
            await using var sites = await SiteGroup.StartAsync([3, 3], "--history-retention=0s");
            try
            {
                await RunAsync(sites, new Random(seed));
            }
            catch
            {
                var directory = Directory.CreateDirectory(Repository.At($"out/test/chaos-runs/sites-{seed}")).FullName;
                foreach (var site in sites.All)
                foreach (var member in site.Cluster.Members)
                    File.Copy(
                        member.LogFile,
                        Path.Combine(directory, $"{site.Name}-{member.Name}.log"),
                        overwrite: true
                    );
                throw;
            }
        }
    }

    async Task RunAsync(SiteGroup sites, Random random)
    {
        await using var outside = await TenantCluster.StartAsync(1, tls: true, TestContext.Current.CancellationToken);
        await sites.All[0].CreateTenantAsync(SiteWrites.Tenant);
        var checks = new SiteChecks(sites);
        var primary = await checks.SettleAsync();
        foreach (var (round, procedure) in random.Shuffled(SiteProcedure.All).Index())
        {
            output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {procedure.Name}, with {primary.Name} as the primary");
            var context = new SiteRound(sites, primary, outside, random.Fork());
            var writes = new SiteWrites(sites.All, ["root", SiteWrites.Tenant], prefix: $"{round}/");
            using var ended = new CancellationTokenSource();
            var observing = Task.WhenAll(writes.RunAsync(ended.Token), checks.ObserveAsync(ended.Token));
            try
            {
                var disturbing = SiteDisturbances.RunAsync(
                    context with
                    {
                        Random = random.Fork(),
                    },
                    procedure.KillsMembers
                );
                await random.DelayAsync(0, 3);
                await Task.WhenAll(disturbing, procedure.RunAsync(context));
                primary = await checks.SettleAsync();
            }
            finally
            {
                await ended.CancelAsync();
                await observing;
            }
            await checks.CheckAsync(primary, writes.Acknowledged, procedure.Loss);
        }
        output.WriteLine(checks.Summary);
        Assert.True(checks.VerifiedRevisions >= 3, $"Too little was checked: {checks.Summary}");
    }
}
