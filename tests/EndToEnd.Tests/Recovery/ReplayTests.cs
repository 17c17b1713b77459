using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Verifies that a killed member serves nothing older than it served before.</summary>
public sealed class ReplayTests
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("secret");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_first_request_after_a_kill_sees_the_deletion_and_the_authentication_before_it()
    {
        await using var member = await MemberProcess.StartSingleAsync("--bcrypt-cost=4");
        var kv = new KV.KVClient(member.Channel);
        await kv.PutAsync(new() { Key = Key }, cancellationToken: Token);
        foreach (var keys in Enumerable.Range(0, 400 * 128).Select(n => ByteString.CopyFromUtf8($"{n}")).Chunk(128))
        {
            var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = key } });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
        await kv.DeleteRangeAsync(new() { Key = Key }, cancellationToken: Token);
        var auth = new Auth.AuthClient(member.Channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "password" }, cancellationToken: Token);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        await auth.AuthEnableAsync(new(), cancellationToken: Token);

        member.Kill();
        member.Start("--experimental-wait-cluster-ready-timeout=1m");

        var rejection = await Assert.ThrowsAsync<RpcException>(() => ReadAtOnceAsync(member));
        Assert.Equal("etcdserver: user name is empty", rejection.Status.Detail);
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_member_that_restarts_without_a_quorum_reports_why_it_serves_no_keys()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await new KV.KVClient(cluster[0].Channel).PutAsync(new() { Key = Key }, cancellationToken: Token);
        foreach (var member in cluster.Members)
            member.Kill();

        cluster[0].Start("--experimental-wait-cluster-ready-timeout=100ms");
        var rejection = await Assert.ThrowsAsync<RpcException>(() => ReadAtOnceAsync(cluster[0]));
        Assert.Equal(StatusCode.Unavailable, rejection.StatusCode);
        Assert.Contains(rejection.Status.Detail, (await cluster[0].StatusAsync(Token)).Errors);

        cluster[1].Start();
        await cluster[0].WaitUntilReadyAsync(Token);
        Assert.Single((await ReadAtOnceAsync(cluster[0])).Kvs);
    }

    /// <summary>The port is bound early, so the request is already waiting when the member accepts clients.</summary>
    static async Task<RangeResponse> ReadAtOnceAsync(MemberProcess member)
    {
        await member.WaitUntilListeningAsync(Token);
        using var channel = member.NewChannel();
        var read = new RangeRequest { Key = Key, Serializable = true };
        return await new KV.KVClient(channel).RangeAsync(read, cancellationToken: Token);
    }
}
