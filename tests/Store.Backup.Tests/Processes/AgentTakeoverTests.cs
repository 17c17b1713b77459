using Google.Protobuf;
using Store.Backup.Catalog;
using Store.Backup.Targets;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

[Soak(Shard.Backups)]
public sealed class AgentTakeoverTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-takeover-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    /// <summary>
    /// An agent caches its listing, and its role can change twice meanwhile. Chaos seed 311103145 found an agent that
    /// continued from such a listing.
    /// </summary>
    [Fact]
    public async Task An_agent_that_becomes_active_again_continues_from_the_backups_of_the_other_agent()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var statuses = await Task.WhenAll(cluster.Members.Select(member => member.StatusAsync(Token)));
        var members = cluster.Members.Zip(statuses).OrderBy(pair => pair.Second.Header.MemberId).ToList();
        await MoveLeaderAsync(cluster, members[0].Second);
        await using var returning = StartAgent(members[1].First);
        await returning.WaitForRevisionAsync(await PutAsync(cluster[0]), Token);
        await using var other = StartAgent(members[0].First);
        await returning.WaitForRevisionAsync(await PutAsync(cluster[0]), Token);

        await HandOverAsync(returning, other, leader: members[2].Second);
        var backedUpByOther = await PutAsync(cluster[0]);
        await other.WaitForRevisionAsync(backedUpByOther, Token);
        await HandOverAsync(other, returning, leader: members[0].Second);
        await returning.WaitForRevisionAsync(await PutAsync(cluster[0]), Token);

        using var target = new DirectoryTarget(Location);
        var listed = await new BackupCatalog(target, null).ReadAsync("", Token);
        Assert.Single(listed.Backups, backup => backup.From < backedUpByOther && backedUpByOther <= backup.To);

        async Task HandOverAsync(AgentUnderTest from, AgentUnderTest to, StatusResponse leader)
        {
            await MoveLeaderAsync(cluster, leader);
            await from.WaitAsync(
                "the agent is on standby",
                status => !status.GetProperty("active").GetBoolean(),
                Token
            );
            await to.WaitAsync("the agent is active", status => status.GetProperty("active").GetBoolean(), Token);
        }
    }

    public void Dispose() => directory.Delete(recursive: true);

    AgentUnderTest StartAgent(MemberProcess member) =>
        new(member.ClientUrl, Location, Path.Combine(directory.FullName, member.Name));

    static async Task MoveLeaderAsync(LoopbackCluster cluster, StatusResponse target)
    {
        var leader = new Maintenance.MaintenanceClient((await cluster.LeaderAsync(Token)).Channel);
        await leader.MoveLeaderAsync(new() { TargetID = target.Header.MemberId }, cancellationToken: Token);
    }

    static async Task<long> PutAsync(MemberProcess member)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }
}
