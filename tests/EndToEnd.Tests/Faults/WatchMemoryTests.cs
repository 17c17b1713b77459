using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Measures how much memory a member uses for watchers.</summary>
public sealed class WatchMemoryTests(ITestOutputHelper output)
{
    const long Mebibyte = 1024 * 1024;
    const string Budget = "--memory-budget=2GiB";

    [Fact]
    [Soak(Shard.Memory)]
    public async Task Idle_watchers_have_no_buffers_of_their_own()
    {
        const int Streams = 10;
        const int WatchersPerStream = 1000;
        const int SmallBufferBytes = 4096;
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken, null, Budget);
        // Warm up first, so that the measurement excludes the memory that is allocated once for code and pools.
        using (await OpenAsync(cluster[0], 200))
            await PutAsync(cluster[0], "idle", 200, valueBytes: 100);
        var before = cluster[0].ResidentBytes();
        var streams = new List<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>>();
        for (var n = 0; n < Streams; n++)
            streams.Add(await OpenAsync(cluster[0], WatchersPerStream));
        var cost = cluster[0].ResidentBytes() - before;
        streams.ForEach(stream => stream.Dispose());
        output.WriteLine($"{Streams * WatchersPerStream} idle watchers: {cost / Mebibyte} MiB");
        Assert.InRange(cost / (Streams * WatchersPerStream), long.MinValue, SmallBufferBytes - 1);
    }

    [Fact]
    [Soak(Shard.Memory)]
    public async Task A_watch_client_that_does_not_read_uses_bounded_memory_and_misses_no_events()
    {
        const int Puts = 1500;
        const int ValueBytes = 100_000;
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken, null, Budget);
        await PutAsync(cluster[0], "unwatched", Puts, ValueBytes);
        var before = await LiveHeapBytesAsync(cluster[0], cancellationToken);
        using var watch = await OpenAsync(cluster[0], 1, "slow");
        await PutAsync(cluster[0], "slow", Puts, ValueBytes);
        var with = await LiveHeapBytesAsync(cluster[0], cancellationToken);
        output.WriteLine(
            $"live heap after writing 150 MB: {before / Mebibyte} MiB without a watcher, {with / Mebibyte} MiB with a"
                + $" stalled watcher"
        );
        Assert.True(
            with - before < Puts * ValueBytes / 4,
            $"A stalled watcher grew the live heap from {before / Mebibyte} to {with / Mebibyte} MiB."
        );

        var next = 0;
        while (next < Puts && await watch.ResponseStream.MoveNext(cancellationToken))
        {
            foreach (var change in watch.ResponseStream.Current.Events)
                Assert.Equal(next++, BitConverter.ToInt32(change.Kv.Value.Span));
        }
        Assert.Equal(Puts, next);
    }

    /// <summary>
    /// Returns the live heap size at the last garbage collection. Resident memory is unsuitable here, because it
    /// includes memory that the runtime reserves for the next burst of writes.
    /// </summary>
    static async Task<long> LiveHeapBytesAsync(MemberProcess member, CancellationToken cancellationToken)
    {
        const string Size = "dotnet_gc_last_collection_heap_size_bytes{";
        using var http = new HttpClient { BaseAddress = new(member.ClientUrl) };
        var generations = (await http.GetStringAsync("/metrics", cancellationToken))
            .Split('\n')
            .Where(line => line.StartsWith(Size, StringComparison.Ordinal))
            .Select(line => long.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture))
            .ToArray();
        Assert.NotEmpty(generations);
        return generations.Sum();
    }

    static async Task PutAsync(MemberProcess member, string key, int puts, int valueBytes)
    {
        var kv = new KV.KVClient(member.Channel);
        var value = new byte[valueBytes];
        for (var n = 0; n < puts; n++)
        {
            BitConverter.TryWriteBytes(value, n);
            await kv.PutAsync(
                new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(value) }
            );
        }
    }

    /// <summary>
    /// Opens a watch stream on a dedicated connection with a small flow control window, and creates the given number of
    /// watches on it.
    /// </summary>
    static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(
        MemberProcess member,
        int watchers,
        string key = "idle"
    )
    {
        var channel = GrpcChannel.ForAddress(
            member.ClientUrl,
            new GrpcChannelOptions
            {
                HttpHandler = new SocketsHttpHandler { InitialHttp2StreamWindowSize = 65_535 },
                DisposeHttpClient = true,
            }
        );
        var call = new Watch.WatchClient(channel).Watch();
        for (var n = 0; n < watchers; n++)
        {
            await call.RequestStream.WriteAsync(
                new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key) } }
            );
            await call.ResponseStream.MoveNext(CancellationToken.None);
            Assert.True(call.ResponseStream.Current.Created);
        }
        return call;
    }
}
