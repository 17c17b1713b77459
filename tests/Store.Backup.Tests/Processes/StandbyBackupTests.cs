using Store.Protocol.Backup;
using Store.Protocol.Replication;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class StandbyBackupTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("standby-backups-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    [Fact]
    public async Task One_chain_covers_batches_of_revisions_and_a_switchover()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await using var agent = StartAgent(b);
        await agent.WaitForRevisionAsync(await a.Root.PutAsync("before"), Token);

        sites.Partition();
        var revisions = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => a.Root.PutAsync($"batch/{i}")));
        sites.Heal();
        await agent.WaitForRevisionAsync(revisions.Max(), Token);
        await b.RunAsync("promote --yes");
        await agent.WaitForRevisionAsync(await b.Root.PutAsync("after"), Token);

        Assert.Equal(1, (await agent.StatusAsync(Token)).GetProperty("fullBackups").GetInt32());
        Assert.Equal(revisions.Length + 3, (await RestoredKeysAsync()).Length);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_standby_that_rejoins_does_not_continue_the_chain_of_its_discarded_history()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var snapshot = await a.SaveSnapshotAsync();
        await b.UntilFollowingAsync(await a.Root.PutAsync("discarded"));
        a.Kill();
        await b.RunAsync("promote --force --yes");
        var fork = (await b.UntilRoleAsync(ClusterRole.Primary)).Header.Revision;
        await using var agent = StartAgent(b);
        await agent.WaitForRevisionAsync(fork, Token);

        sites.Partition();
        await a.RestoreAsync(snapshot);
        await a.RunAsync("promote --force --yes");
        sites.Heal();
        await b.UntilProblemAsync(ProblemReason.Diverged);
        await b.RunAsync("rejoin --yes");
        var last = await a.Root.PutAsync("after");
        Assert.True(last > fork);
        await agent.WaitForRevisionAsync(last, Token);

        Assert.Equal(["after", "first"], await RestoredKeysAsync());
    }

    /// <summary>The first revision of an epoch has no changes, so its rows cannot distinguish histories.</summary>
    [Fact]
    public async Task Two_epochs_that_begin_at_the_same_revision_have_different_checksums()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (site, _) = sites;
        var snapshot = await site.SaveSnapshotAsync();
        // A restored site that reaches the other one forks, and so skips to a revision that depends on the time.
        sites.Partition();
        List<CopyHeader> headers = [];
        for (var i = 0; i < 2; i++)
        {
            await site.RestoreAsync(snapshot);
            using var copy = new Protocol.Backup.Backup.BackupClient(site.Root.Invoker).Copy(
                new() { Full = true },
                null,
                null,
                Token
            );
            Assert.True(await copy.ResponseStream.MoveNext(Token));
            headers.Add(copy.ResponseStream.Current.Header);
        }

        Assert.Equal(headers[0].Revision, headers[1].Revision);
        Assert.NotEqual(headers[0].Checksum, headers[1].Checksum);
    }

    public void Dispose() => directory.Delete(recursive: true);

    AgentUnderTest StartAgent(LoopbackSite site) =>
        new(site.Member.ClientUrl, Location, Path.Combine(directory.FullName, "scratch"), site.Root.Flags[1..]);

    async Task<string[]> RestoredKeysAsync()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        (await RestoreCommand.RunAsync(Location, cluster)).Succeeded();
        cluster[0].Start();
        await cluster.WaitUntilReadyAsync(Token);
        string[] get = ["get", "", "--from-key", "--keys-only", $"--user=root:{TenantCluster.PasswordOf("root")}"];
        var keys = (await Etcdctl.RunAsync("3.5", cluster[0].ClientUrl, get)).Succeeded().Output;
        return keys.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
