using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;
using AlarmAction = Store.Protocol.Etcdserverpb.AlarmRequest.Types.AlarmAction;

namespace Store.Server.Tests;

/// <summary>
/// Regression tests for cases in which the store behaved differently from etcd toward clients, scripts or monitoring
/// tools.
/// </summary>
[Tier2]
public sealed class ClientCompatibilityTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Clients built with version 3.5.0 of etcd's client library list all their endpoints in the :authority header of
    /// each request.
    /// </summary>
    [Theory]
    [InlineData("#initially=[127.0.0.1:2379;127.0.0.1:22379]")]
    [InlineData("http://127.0.0.1:2379")]
    public async Task A_request_whose_host_header_is_not_a_valid_host_is_served(string host)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var http = new HttpClient(new HostHeaderHandler(host));
        using var channel = GrpcChannel.ForAddress(store.ClientUrl, new() { HttpClient = http });
        for (var i = 1; i <= 3; i++)
        {
            var put = await new KV.KVClient(channel).PutAsync(new() { Key = Text("a") }, cancellationToken: Token);
            Assert.Equal(i + 1, put.Header.Revision);
        }
    }

    [Fact]
    public async Task A_watch_client_that_half_closes_its_connection_gets_a_graceful_close()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        CloseTrackingStream? connection = null;
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (context, cancellationToken) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
                return connection = new(socket);
            },
        };
        using var channel = GrpcChannel.ForAddress(store.ClientUrl, new() { HttpHandler = handler });
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text("a") } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        connection!.ShutdownSend();
        Assert.Null(await connection.Closed.WaitAsync(TimeSpan.FromSeconds(30), Token));
    }

    /// <summary>
    /// The total size exceeds both the connection's flow control window and the member's per-client limit.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Many_large_concurrent_puts_on_one_connection_all_succeed()
    {
        await using var store = await MemberProcess.StartSingleAsync("--memory-budget=256MiB");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var value = ByteString.CopyFrom(new byte[1_400_000]);
        var puts = Enumerable
            .Range(0, 150)
            .Select(i =>
                new KV.KVClient(channel)
                    .PutAsync(new() { Key = Text($"{i}"), Value = value }, cancellationToken: Token)
                    .ResponseAsync
            );
        Assert.Equal(151, (await Task.WhenAll(puts)).Max(put => put.Header.Revision));
    }

    /// <summary>
    /// The values take almost no disk space after compression. The reported database size must still grow, because
    /// alerts compare it with the quota.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task The_reported_database_size_approaches_the_quota_as_the_store_fills_up()
    {
        await using var store = await MemberProcess.StartSingleAsync("--quota-backend-bytes=10000000");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        for (var i = 0; i < 9; i++)
            await new KV.KVClient(channel).PutAsync(
                new() { Key = Text($"{i}"), Value = Text(new('v', 1_000_000)) },
                cancellationToken: Token
            );
        var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), cancellationToken: Token);
        Assert.InRange(status.DbSizeInUse, 9_000_000, status.DbSizeQuota);
        Assert.InRange(status.DbSize, status.DbSizeInUse, 20_000_000);
    }

    [Fact]
    public async Task Exceeding_the_quota_raises_a_NOSPACE_alarm_that_a_client_can_list_and_disarm()
    {
        await using var store = await MemberProcess.StartSingleAsync("--quota-backend-bytes=100000");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        // In an empty store, the next command of the leader would clear the alarm.
        await kv.PutAsync(new() { Key = Text("b"), Value = Text(new('v', 95_000)) }, cancellationToken: Token);
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.PutAsync(new() { Key = Text("a"), Value = Text(new('v', 10_000)) }, cancellationToken: Token)
        );
        Assert.Equal("etcdserver: mvcc: database space exceeded", rejected.Status.Detail);
        var status = await maintenance.StatusAsync(new(), cancellationToken: Token);
        var alarm = Assert.Single((await maintenance.AlarmAsync(new(), cancellationToken: Token)).Alarms);
        Assert.Equal((AlarmType.Nospace, status.Header.MemberId), (alarm.Alarm, alarm.MemberID));
        Assert.Equal([$"memberID:{alarm.MemberID} alarm:NOSPACE "], status.Errors);
        await maintenance.AlarmAsync(
            new()
            {
                Action = AlarmAction.Deactivate,
                Alarm = alarm.Alarm,
                MemberID = alarm.MemberID,
            },
            cancellationToken: Token
        );
        Assert.Empty((await maintenance.AlarmAsync(new(), cancellationToken: Token)).Alarms);
        await kv.PutAsync(new() { Key = Text("a"), Value = Text("v") }, cancellationToken: Token);
    }

    [Fact]
    public async Task HashKV_returns_the_same_hash_for_a_revision_before_and_after_its_compaction()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        for (var i = 0; i < 6; i++)
            await kv.PutAsync(new() { Key = Text("a"), Value = Text($"{i}") }, cancellationToken: Token);
        var before = await maintenance.HashKVAsync(new() { Revision = 5 }, cancellationToken: Token);
        await kv.CompactAsync(new() { Revision = 5, Physical = true }, cancellationToken: Token);
        Assert.Equal(before, await maintenance.HashKVAsync(new() { Revision = 5 }, cancellationToken: Token));
        var now = await maintenance.HashKVAsync(new(), cancellationToken: Token);
        Assert.Equal((5, 7), (now.CompactRevision, now.HashRevision));
    }

    [Fact]
    public async Task The_gateway_returns_an_empty_JSON_object_for_a_defragmentation()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var http = new HttpClient();
        using var response = await http.PostAsync(
            store.ClientUrl + "/v3/maintenance/defragment",
            new StringContent("{}"),
            Token
        );
        Assert.Equal("{}", await response.Content.ReadAsStringAsync(Token));
    }

    /// <summary>etcd 3.8 also includes the leader ID in every response header.</summary>
    [Fact]
    public async Task Every_response_header_contains_the_leader_ID()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        var leader = (await maintenance.StatusAsync(new(), cancellationToken: Token)).Leader;
        Assert.NotEqual(0UL, leader);
        var key = Text("a");
        using var snapshot = maintenance.Snapshot(new(), cancellationToken: Token);
        Assert.True(await snapshot.ResponseStream.MoveNext(Token));
        using var stream = kv.RangeStream(new() { Key = key }, cancellationToken: Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token));
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        ResponseHeader[] headers =
        [
            (await kv.PutAsync(new() { Key = key }, cancellationToken: Token)).Header,
            (await kv.RangeAsync(new() { Key = key }, cancellationToken: Token)).Header,
            (await kv.TxnAsync(new(), cancellationToken: Token)).Header,
            (await kv.DeleteRangeAsync(new() { Key = key }, cancellationToken: Token)).Header,
            (await new Lease.LeaseClient(channel).LeaseLeasesAsync(new(), cancellationToken: Token)).Header,
            (await new Cluster.ClusterClient(channel).MemberListAsync(new(), cancellationToken: Token)).Header,
            (await maintenance.DefragmentAsync(new(), cancellationToken: Token)).Header,
            (await maintenance.MoveLeaderAsync(new() { TargetID = leader }, cancellationToken: Token)).Header,
            snapshot.ResponseStream.Current.Header,
            stream.ResponseStream.Current.RangeResponse.Header,
            watch.ResponseStream.Current.Header,
        ];
        Assert.All(headers, header => Assert.Equal(leader, header.LeaderId));
    }

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    sealed class HostHeaderHandler(string host) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            request.Headers.TryAddWithoutValidation("Host", host);
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Records how the remote side closed the connection.</summary>
    sealed class CloseTrackingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        readonly TaskCompletionSource<SocketError?> closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>
        /// Completes with the socket error, or with <c>null</c> if the connection was closed gracefully.
        /// </summary>
        public Task<SocketError?> Closed => closed.Task;

        public void ShutdownSend() => Socket.Shutdown(SocketShutdown.Send);

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            try
            {
                var count = await base.ReadAsync(buffer, cancellationToken);
                if (count == 0 && !buffer.IsEmpty)
                    closed.TrySetResult(null);
                return count;
            }
            catch (IOException exception) when (exception.InnerException is SocketException reason)
            {
                closed.TrySetResult(reason.SocketErrorCode);
                throw;
            }
        }
    }
}
