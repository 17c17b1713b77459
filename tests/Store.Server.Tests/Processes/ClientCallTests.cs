using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;
using AlarmAction = Store.Protocol.Etcdserverpb.AlarmRequest.Types.AlarmAction;

namespace Store.Server.Tests;

/// <summary>
/// What clients, scripts and monitors of etcd do, and what they once heard here that etcd does not say.
/// </summary>
public sealed class ClientCallTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Clients built with version 3.5.0 of etcd's library name all their endpoints there, with each request.
    /// </summary>
    [Theory]
    [InlineData("#initially=[127.0.0.1:2379;127.0.0.1:22379]")]
    [InlineData("http://127.0.0.1:2379")]
    public async Task A_client_puts_more_than_a_host_into_the_authority(string authority)
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var http = new HttpClient(new OtherAuthority(authority));
        using var channel = GrpcChannel.ForAddress(store.Url, new() { HttpClient = http });
        for (var i = 1; i <= 3; i++)
        {
            var put = await new KV.KVClient(channel).PutAsync(new() { Key = Text("a") }, cancellationToken: Token);
            Assert.Equal(i + 1, put.Header.Revision);
        }
    }

    /// <summary>Without the last number, which the cluster's version has elsewhere.</summary>
    [Fact]
    public async Task A_tool_that_asks_whether_a_downgrade_can_be_hears_the_version_in_etcds_form()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        await TlsClientTests.Until(() =>
            store.Output.Contains("set initial cluster version", StringComparison.Ordinal)
        );
        using var channel = GrpcChannel.ForAddress(store.Url);
        var answer = await new Maintenance.MaintenanceClient(channel).DowngradeAsync(
            new() { Action = DowngradeRequest.Types.DowngradeAction.Validate, Version = "3.6" },
            cancellationToken: Token
        );
        Assert.Equal("3.7", answer.Version);
    }

    [Fact]
    public async Task A_client_hangs_up_while_it_watches_and_reads_the_end_of_the_stream()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        OverheardStream? connection = null;
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (context, cancellationToken) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
                return connection = new(socket);
            },
        };
        using var channel = GrpcChannel.ForAddress(store.Url, new() { HttpHandler = handler });
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text("a") } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        connection!.HangUp();
        Assert.Null(await connection.Ended.WaitAsync(TimeSpan.FromSeconds(30), Token));
    }

    /// <summary>More than the connection's window, and more than the member takes from one client at a time.</summary>
    [Fact]
    public async Task A_bulk_load_has_many_large_puts_in_flight_on_one_connection()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--memory-budget=256MiB");
        using var channel = GrpcChannel.ForAddress(store.Url);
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

    /// <summary>On disk the values are compressed to next to nothing, and alerts compare sizes with the
    /// quota.</summary>
    [Fact]
    public async Task A_monitor_sees_the_store_run_full()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--quota-backend-bytes=10000000");
        using var channel = GrpcChannel.ForAddress(store.Url);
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
    public async Task A_script_that_was_refused_for_lack_of_space_finds_the_alarm_and_disarms_it()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--quota-backend-bytes=500");
        using var channel = GrpcChannel.ForAddress(store.Url);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        var refused = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.PutAsync(new() { Key = Text("a"), Value = Text(new('v', 600)) }, cancellationToken: Token)
        );
        Assert.Equal("etcdserver: mvcc: database space exceeded", refused.Status.Detail);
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
    public async Task A_monitor_asks_for_the_hash_of_a_revision_before_and_after_its_compaction()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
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
    public async Task A_script_compares_the_answer_to_a_defragmentation_with_an_empty_object()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var http = new HttpClient();
        using var response = await http.PostAsync(
            store.Url + "/v3/maintenance/defragment",
            new StringContent("{}"),
            Token
        );
        Assert.Equal("{}", await response.Content.ReadAsStringAsync(Token));
    }

    /// <summary>As etcd 3.8 has it.</summary>
    [Fact]
    public async Task A_client_reads_who_leads_from_any_answer()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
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

    sealed class OtherAuthority(string authority) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            request.Headers.TryAddWithoutValidation("Host", authority);
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>A connection that tells how the other side has ended it.</summary>
    sealed class OverheardStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        readonly TaskCompletionSource<SocketError?> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Null: in order.</summary>
        public Task<SocketError?> Ended => ended.Task;

        public void HangUp() => Socket.Shutdown(SocketShutdown.Send);

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            try
            {
                var count = await base.ReadAsync(buffer, cancellationToken);
                if (count == 0 && !buffer.IsEmpty)
                    ended.TrySetResult(null);
                return count;
            }
            catch (IOException exception) when (exception.InnerException is SocketException reason)
            {
                ended.TrySetResult(reason.SocketErrorCode);
                throw;
            }
        }
    }
}
