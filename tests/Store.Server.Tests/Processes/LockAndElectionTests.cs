using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests etcd's Lock and Election services on one real member.</summary>
public class LockAndElectionTests : IAsyncLifetime
{
    MemberProcess store = null!;
    GrpcChannel channel = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    Protocol.V3lockpb.Lock.LockClient Locks => new(channel);

    Election.ElectionClient Elections => new(channel);

    KV.KVClient Keys => new(channel);

    public async ValueTask InitializeAsync()
    {
        store = await MemberProcess.StartSingleAsync();
        channel = GrpcChannel.ForAddress(store.ClientUrl);
    }

    public async ValueTask DisposeAsync()
    {
        channel.Dispose();
        await store.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_lock_key_consists_of_the_name_and_lease_and_waiters_acquire_the_lock_in_order()
    {
        var (first, second, third) = (await GrantAsync(), await GrantAsync(), await GrantAsync());
        var held = await Locks.LockAsync(new() { Name = Bytes("l"), Lease = first }, cancellationToken: Token);
        Assert.Equal($"l/{first:x}", held.Key.ToStringUtf8());
        Assert.Equal(held.Header.Revision, (await GetAsync(held.Key)).CreateRevision);

        var next = Locks.LockAsync(new() { Name = Bytes("l"), Lease = second }, cancellationToken: Token).ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("l/") == 2);
        var last = Locks.LockAsync(new() { Name = Bytes("l"), Lease = third }, cancellationToken: Token).ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("l/") == 3);

        await Locks.UnlockAsync(new() { Key = held.Key }, cancellationToken: Token);
        Assert.Equal($"l/{second:x}", (await next).Key.ToStringUtf8());
        Assert.False(last.IsCompleted);
        await Locks.UnlockAsync(new() { Key = (await next).Key }, cancellationToken: Token);
        Assert.Equal($"l/{third:x}", (await last).Key.ToStringUtf8());
    }

    [Fact]
    [Tier2]
    public async Task The_lock_holder_reacquires_the_lock_with_the_same_lease()
    {
        var lease = await GrantAsync();
        var once = await Locks.LockAsync(new() { Name = Bytes("l"), Lease = lease }, cancellationToken: Token);
        var again = await Locks.LockAsync(new() { Name = Bytes("l"), Lease = lease }, cancellationToken: Token);
        Assert.Equal(once.Key, again.Key);
        Assert.Equal(1, await CountAsync("l/"));
    }

    [Fact]
    [Tier2]
    public async Task A_canceled_lock_request_deletes_its_key()
    {
        var held = await Locks.LockAsync(new() { Name = Bytes("l") }, cancellationToken: Token);
        using var cancellation = new CancellationTokenSource();
        var waiting = Locks
            .LockAsync(new() { Name = Bytes("l"), Lease = await GrantAsync() }, cancellationToken: cancellation.Token)
            .ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("l/") == 2);
        await cancellation.CancelAsync();
        await Assert.ThrowsAsync<RpcException>(() => waiting);
        await Wait.UntilAsync(async () => await CountAsync("l/") == 1);
        Assert.NotNull(await GetAsync(held.Key));
    }

    [Fact]
    [Tier2]
    public async Task Revoking_the_holder_lease_passes_the_lock_on_and_revoking_a_waiter_lease_fails_its_request()
    {
        var (first, second, third) = (await GrantAsync(), await GrantAsync(), await GrantAsync());
        await Locks.LockAsync(new() { Name = Bytes("l"), Lease = first }, cancellationToken: Token);
        var expiring = Locks
            .LockAsync(new() { Name = Bytes("l"), Lease = second }, cancellationToken: Token)
            .ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("l/") == 2);
        var next = Locks.LockAsync(new() { Name = Bytes("l"), Lease = third }, cancellationToken: Token).ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("l/") == 3);
        await RevokeAsync(second);
        await RevokeAsync(first);
        Assert.Equal($"l/{third:x}", (await next).Key.ToStringUtf8());
        await AssertRejectedAsync("mutex: session is expired", () => expiring);
    }

    /// <summary>
    /// etcd behaves differently: it reports the candidate as elected once all earlier candidates are gone, even though
    /// the candidate's key was deleted.
    /// </summary>
    [Fact]
    [Tier2]
    public async Task A_candidate_whose_key_is_deleted_is_rejected_immediately()
    {
        var (first, second) = (await GrantAsync(), await GrantAsync());
        await Elections.CampaignAsync(new() { Name = Bytes("e"), Lease = first }, cancellationToken: Token);
        var waiting = Elections
            .CampaignAsync(new() { Name = Bytes("e"), Lease = second }, cancellationToken: Token)
            .ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("e/") == 2);
        await Keys.DeleteRangeAsync(new() { Key = Bytes($"e/{second:x}") }, cancellationToken: Token);
        await AssertRejectedAsync("election: not leader", () => waiting);
        Assert.Equal(1, await CountAsync("e/"));
    }

    [Fact]
    [Tier2]
    public async Task Errors_have_the_texts_of_etcd_and_the_status_code_Unknown()
    {
        await AssertRejectedAsync("etcdserver: requested lease not found", () =>
            Locks.LockAsync(new() { Name = Bytes("l"), Lease = 77 }, cancellationToken: Token).ResponseAsync
        );
        await AssertRejectedAsync("election: no leader", () =>
            Elections.LeaderAsync(new() { Name = Bytes("e") }, cancellationToken: Token).ResponseAsync
        );
        await AssertRejectedAsync("\"leader\" field must be provided", () =>
            Elections.ProclaimAsync(new(), cancellationToken: Token).ResponseAsync
        );
        await AssertRejectedAsync("\"leader\" field must be provided", () =>
            Elections.ResignAsync(new(), cancellationToken: Token).ResponseAsync
        );
        var nonLeader = new LeaderKey
        {
            Name = Bytes("e"),
            Key = Bytes("e/1"),
            Rev = 5,
            Lease = await GrantAsync(),
        };
        await AssertRejectedAsync("election: not leader", () =>
            Elections.ProclaimAsync(new() { Leader = nonLeader }, cancellationToken: Token).ResponseAsync
        );
        await Elections.ResignAsync(new() { Leader = nonLeader }, cancellationToken: Token);
    }

    [Fact]
    [Tier2]
    public async Task Observers_receive_each_new_leader_and_each_proclaimed_value()
    {
        using var observing = Elections.Observe(new() { Name = Bytes("e") }, cancellationToken: Token);
        var one = await Elections.CampaignAsync(
            new()
            {
                Name = Bytes("e"),
                Lease = await GrantAsync(),
                Value = Bytes("one"),
            },
            cancellationToken: Token
        );
        Assert.Equal("one", await NextValueAsync(observing));
        var waiting = Elections
            .CampaignAsync(
                new()
                {
                    Name = Bytes("e"),
                    Lease = await GrantAsync(),
                    Value = Bytes("two"),
                },
                cancellationToken: Token
            )
            .ResponseAsync;
        await Wait.UntilAsync(async () => await CountAsync("e/") == 2);
        await Elections.ProclaimAsync(
            new() { Leader = one.Leader, Value = Bytes("still one") },
            cancellationToken: Token
        );
        Assert.Equal("still one", await NextValueAsync(observing));
        Assert.Equal(
            "still one",
            (await Elections.LeaderAsync(new() { Name = Bytes("e") }, cancellationToken: Token)).Kv.Value.ToStringUtf8()
        );

        await Elections.ResignAsync(new() { Leader = one.Leader }, cancellationToken: Token);
        Assert.Equal(waiting, await Task.WhenAny(waiting, Task.Delay(TimeSpan.FromSeconds(30), Token)));
        Assert.Equal("two", await NextValueAsync(observing));
    }

    [Fact]
    [Tier2]
    public async Task Campaigning_again_with_the_same_lease_keeps_the_leader_key_and_updates_the_value()
    {
        var lease = await GrantAsync();
        var once = await Elections.CampaignAsync(
            new()
            {
                Name = Bytes("e"),
                Lease = lease,
                Value = Bytes("one"),
            },
            cancellationToken: Token
        );
        var again = await Elections.CampaignAsync(
            new()
            {
                Name = Bytes("e"),
                Lease = lease,
                Value = Bytes("other"),
            },
            cancellationToken: Token
        );
        Assert.Equal(once.Leader, again.Leader);
        Assert.Equal(
            "other",
            (await Elections.LeaderAsync(new() { Name = Bytes("e") }, cancellationToken: Token)).Kv.Value.ToStringUtf8()
        );
    }

    static ByteString Bytes(string text) => ByteString.CopyFrom(text, Encoding.UTF8);

    static async Task AssertRejectedAsync(string text, Func<Task> call)
    {
        var rejected = await Assert.ThrowsAsync<RpcException>(call);
        Assert.Equal(new Status(StatusCode.Unknown, text), new(rejected.StatusCode, rejected.Status.Detail));
    }

    static async Task<string> NextValueAsync(AsyncServerStreamingCall<LeaderResponse> observing)
    {
        Assert.True(await observing.ResponseStream.MoveNext(Token).WaitAsync(TimeSpan.FromSeconds(30), Token));
        return observing.ResponseStream.Current.Kv.Value.ToStringUtf8();
    }

    async Task<long> GrantAsync() =>
        (await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 60 }, cancellationToken: Token)).ID;

    async Task RevokeAsync(long lease) =>
        await new Lease.LeaseClient(channel).LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Token);

    async Task<long> CountAsync(string prefix) =>
        (
            await Keys.RangeAsync(
                new()
                {
                    Key = Bytes(prefix),
                    RangeEnd = Bytes(prefix[..^1] + "0"),
                    CountOnly = true,
                },
                cancellationToken: Token
            )
        ).Count;

    async Task<Protocol.Mvccpb.KeyValue> GetAsync(ByteString key) =>
        (await Keys.RangeAsync(new() { Key = key }, cancellationToken: Token)).Kvs.Single();
}
