using System.Diagnostics;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Time.Testing;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class ReconnectBackoffTests
{
    readonly FakeTimeProvider time = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void The_delay_grows_from_zero_to_one_second_and_resets_after_a_quiet_period()
    {
        var backoff = new ReconnectBackoff(time);
        double DelayAfter(int milliseconds)
        {
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            return backoff.NextDelay(time.GetTimestamp()).TotalMilliseconds;
        }

        Assert.Equal([0, 25, 500, 1000, 1000, 0], new[] { 0, 100, 1900, 4000, 4000, 5000 }.Select(DelayAfter));
    }

    [Fact]
    public void The_age_of_a_connection_counts_toward_its_delay()
    {
        var (backoff, old) = (new ReconnectBackoff(time), time.GetTimestamp());
        backoff.NextDelay(old);
        time.Advance(TimeSpan.FromMilliseconds(3700));
        var young = time.GetTimestamp();
        time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal((0, 700), (backoff.NextDelay(old).TotalMilliseconds, backoff.NextDelay(young).TotalMilliseconds));
    }

    [Fact]
    [Tier2]
    public async Task A_client_that_keeps_writing_to_a_standby_reconnects_at_a_limited_rate()
    {
        await using var primary = LoopbackCluster.Create(Product.Store, 1);
        await using var standby = LoopbackCluster.Create(Product.Store, 1);
        SiteSettings.Apply([primary, standby]);
        primary[0].Start();
        standby[0].Start();
        await new Protocol.Replication.ReplicationService.ReplicationServiceClient(
            standby[0].Channel
        ).UntilFollowingAsync(1, Token);
        var connections = 0;
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (context, cancellationToken) =>
            {
                Interlocked.Increment(ref connections);
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var channel = GrpcChannel.ForAddress(standby[0].ClientUrl, new() { HttpHandler = handler });
        var (kv, put) = (new KV.KVClient(channel), new PutRequest { Key = ByteString.CopyFromUtf8("k") });

        for (var elapsed = Stopwatch.StartNew(); elapsed.Elapsed < TimeSpan.FromSeconds(4); )
            await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(put, cancellationToken: Token).ResponseAsync);

        // Lifetimes that grow by a quarter take about 40 connections to get from one millisecond to four seconds.
        Assert.InRange(connections, 3, 80);
    }
}
