using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class AgentOutageTests : IDisposable
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-outage-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    /// <summary>The first backup after the outage is an incremental one, or a full one if that is due.</summary>
    [Theory]
    [Soak(Shard.Backups)]
    [InlineData("6h")]
    [InlineData("3s")]
    public async Task A_time_at_which_no_agent_ran_can_be_restored(string fullInterval)
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await BackUpAsync(member, await PutAsync(member, "before"), fullInterval);
        await PutAsync(member, "during");
        var time = await WaitUntilLastWriteIsOlderAsync(member, TimeSpan.FromSeconds(4));
        await BackUpAsync(member, await PutAsync(member, "after"), fullInterval);

        Assert.Equal("during", await RestoreAsync($"--at={time.UtcDateTime:O}"));
    }

    [Fact]
    public async Task Compaction_and_defragmentation_during_an_outage_leave_no_gap_in_the_backups()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await BackUpAsync(member, await PutAsync(member, "before"), fullInterval: "6h");
        var during = await PutAsync(member, "during");
        var compaction = new CompactionRequest { Revision = await PutAsync(member, "compacted"), Physical = true };
        await new KV.KVClient(member.Channel).CompactAsync(compaction, cancellationToken: Token);
        await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(new(), cancellationToken: Token);
        await BackUpAsync(member, await PutAsync(member, "after"), fullInterval: "6h");

        Assert.Equal("during", await RestoreAsync($"--at={during}"));
    }

    public void Dispose() => directory.Delete(recursive: true);

    static async Task<long> PutAsync(MemberProcess member, string value)
    {
        var put = new PutRequest { Key = Key, Value = ByteString.CopyFromUtf8(value) };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }

    static async Task<DateTimeOffset> WaitUntilLastWriteIsOlderAsync(MemberProcess member, TimeSpan age)
    {
        var history = new HistoryService.HistoryServiceClient(member.Channel);
        await Wait.UntilAsync(async () =>
            (DateTimeOffset.UtcNow - age).ToUnixTimeMilliseconds()
            > (await history.BoundsAsync(new(), cancellationToken: Token)).Newest.TimeMs
        );
        return DateTimeOffset.UtcNow - age / 2;
    }

    async Task<string> RestoreAsync(string target)
    {
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        (await RestoreCommand.RunAsync(Location, restored, target)).Succeeded();
        restored[0].Start();
        await restored.WaitUntilReadyAsync(Token);
        var read = await new KV.KVClient(restored[0].Channel).RangeAsync(new() { Key = Key }, cancellationToken: Token);
        return read.Kvs.Single().Value.ToStringUtf8();
    }

    async Task BackUpAsync(MemberProcess member, long revision, string fullInterval)
    {
        var scratch = Path.Combine(directory.FullName, "scratch");
        await using var agent = new AgentUnderTest(
            member.ClientUrl,
            Location,
            scratch,
            $"--full-interval={fullInterval}"
        );
        await agent.WaitForRevisionAsync(revision, Token);
    }
}
