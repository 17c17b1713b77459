using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

[Soak(Shard.Faults)]
public sealed class LeaderChangeTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_lease_renewal_forwarded_to_a_frozen_leader_is_retried_before_the_lease_expires()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var leases = new Lease.LeaseClient(cluster.Members.First(member => member != leader).Channel);
        using var stream = leases.LeaseKeepAlive(cancellationToken: Token);
        var lease = await leases.LeaseGrantAsync(new() { TTL = 2 }, cancellationToken: Token);
        Assert.Equal(2, await RenewAsync(stream, lease.ID));

        leader.Pause();
        var remaining = leases.LeaseTimeToLiveAsync(new() { ID = lease.ID }, cancellationToken: Token);
        Assert.Equal(2, await RenewAsync(stream, lease.ID));
        Assert.Equal(2, (await remaining).GrantedTTL);
    }

    [Fact]
    public async Task Planned_leadership_transfers_neither_fail_nor_duplicate_requests()
    {
        // A transfer ends after an election timeout, and the disk of a busy machine can stall for the default second.
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            Token,
            flags: "--election-timeout=4000"
        );
        var ids = new Dictionary<MemberProcess, ulong>();
        foreach (var member in cluster.Members)
            ids[member] = (await member.StatusAsync(Token)).Header.MemberId;

        await UnderLoadAsync(cluster.Members, async () =>
        {
            for (var transfer = 0; transfer < 9; transfer++)
            {
                var from = await cluster.LeaderAsync(Token);
                await MoveLeaderAsync(from, ids[cluster.Members.Where(other => other != from).ElementAt(transfer % 2)]);
            }
        });

        var leader = await cluster.LeaderAsync(Token);
        var target = cluster.Members.First(member => member != leader);
        target.Pause();
        await UnderLoadAsync(cluster.Members.Except([target]), () =>
            Assert.ThrowsAsync<RpcException>(() => MoveLeaderAsync(leader, ids[target]))
        );
        target.Resume();
        await cluster.WaitUntilReadyAsync(Token);

        leader = await cluster.LeaderAsync(Token);
        await UnderLoadAsync(cluster.Members.Except([leader]), () => leader.StopAsync());
    }

    [Fact]
    public async Task Members_whose_standard_error_is_a_full_pipe_elect_a_leader_and_shut_down()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        foreach (var member in cluster.Members)
        {
            member.Program = await WithFullPipeAsync(member);
            member.Start();
        }
        foreach (var member in cluster.Members)
            await member.WaitUntilReadyAsync(Token, TimeSpan.FromSeconds(60));

        (await cluster.LeaderAsync(Token)).Kill();
        var survivor = await cluster.LeaderAsync(Token);
        await new KV.KVClient(survivor.Channel).PutAsync(new() { Key = Key("k") }, cancellationToken: Token);
        Assert.Equal(0, await survivor.StopAsync());
    }

    /// <returns>
    /// A script that runs the member with its standard error redirected to a full pipe that is never read.
    /// </returns>
    static async Task<string> WithFullPipeAsync(MemberProcess member)
    {
        var (script, pipe) = (Path.Combine(member.DirectoryPath, "run"), Path.Combine(member.DirectoryPath, "pipe"));
        await File.WriteAllTextAsync(
            script + ".txt",
            $"""
            #!/bin/sh
            mkfifo '{pipe}' && exec 3<>'{pipe}'
            dd if=/dev/zero of='{pipe}' bs=4096 oflag=nonblock 2>/dev/null
            exec '{member.Program}' "$@" 2>&3
            """,
            Token
        );
        // Create the executable script in a separate process. If this process wrote it, a child process could inherit
        // the write handle, and executing the script would fail.
        using var install = System.Diagnostics.Process.Start("install", [script + ".txt", script]);
        await install.WaitForExitAsync(Token);
        return script;
    }

    static Task<MoveLeaderResponse> MoveLeaderAsync(MemberProcess leader, ulong target) =>
        new Maintenance.MaintenanceClient(leader.Channel)
            .MoveLeaderAsync(new() { TargetID = target }, cancellationToken: Token)
            .ResponseAsync;

    static async Task UnderLoadAsync(IEnumerable<MemberProcess> members, Func<Task> action)
    {
        var clients = members.SelectMany(member => Enumerable.Range(0, 4).Select(_ => new Client(member))).ToList();
        await Task.WhenAll(clients.Select(client => client.RunOnceAsync()));
        var acting = Task.Run(action, Token);
        await Task.WhenAll(clients.Select(RunAsync).Append(acting));

        async Task RunAsync(Client client)
        {
            while (!acting.IsCompleted)
                await client.RunOnceAsync();
        }
    }

    static async Task<long> RenewAsync(
        AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream,
        long lease
    )
    {
        await stream.RequestStream.WriteAsync(new() { ID = lease }, Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token));
        return stream.ResponseStream.Current.TTL;
    }

    static ByteString Key(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>
    /// Sends each kind of request without retries. Like Kubernetes, this client sets the require-leader option.
    /// </summary>
    sealed class Client(MemberProcess member)
    {
        readonly CallOptions options = new(new() { { "hasleader", "true" } }, cancellationToken: Token);
        readonly KV.KVClient kv = new(member.Channel);
        readonly Lease.LeaseClient leases = new(member.Channel);
        readonly ByteString key = Key($"{Guid.NewGuid()}");
        long writes;

        public async Task RunOnceAsync()
        {
            await kv.PutAsync(new() { Key = key }, options);
            await kv.TxnAsync(new() { Success = { new RequestOp { RequestPut = new() { Key = key } } } }, options);
            writes += 2;
            Assert.Equal(writes, (await kv.RangeAsync(new() { Key = key }, options)).Kvs[0].Version);
            var lease = await leases.LeaseGrantAsync(new() { TTL = 100 }, options);
            using var stream = leases.LeaseKeepAlive(options);
            Assert.Equal(100, await RenewAsync(stream, lease.ID));
            await stream.RequestStream.CompleteAsync();
            Assert.False(await stream.ResponseStream.MoveNext(Token));
        }
    }
}
