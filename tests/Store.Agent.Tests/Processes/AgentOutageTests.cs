using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;

namespace Store.Agent.Tests;

[Tier2]
public sealed class AgentOutageTests : IDisposable
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-outage-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    /// <summary>The first backup after the outage is an incremental one, or a full one if that is due.</summary>
    [Theory]
    [InlineData("6h")]
    [InlineData("3s")]
    public async Task A_time_at_which_no_agent_ran_can_be_restored(string fullInterval)
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await BackUpAsync(member, await PutAsync(member, "before"), fullInterval);
        await PutAsync(member, "during");
        var time = await WaitUntilLastWriteIsOlderAsync(member, TimeSpan.FromSeconds(4));
        await BackUpAsync(member, await PutAsync(member, "after"), fullInterval);

        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        (await RestoreCommand.RunAsync(Location, restored, $"--at={time.UtcDateTime:O}")).Succeeded();
        restored[0].Start();
        await restored.WaitUntilReadyAsync(Token);
        var read = await new KV.KVClient(restored[0].Channel).RangeAsync(new() { Key = Key }, cancellationToken: Token);
        Assert.Equal("during", read.Kvs.Single().Value.ToStringUtf8());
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
