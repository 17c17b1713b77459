using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Testing.Load;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Verifies that a client keeps its connection while the member makes its large requests wait.</summary>
[Tier2]
public sealed class QueuedLargeRequestTests
{
    const int Window = GrpcFrame.SmallMessageBytes;
    const int MaxFrameBytes = 16 << 10;
    const string Queued = "storecluster_requests_queued_total";
    const string Rejected = "storecluster_memory_rejected_requests_total";
    const string Closed = "storecluster_memory_closed_connections_total";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.Members)]
    public async Task Waiting_requests_that_fit_into_the_memory_of_their_client_all_succeed() =>
        Assert.Empty(await PutWhileBlockedAsync("256MiB", count: 170, valueBytes: 3 * Window));

    [Fact]
    public async Task Waiting_requests_that_exceed_the_memory_of_their_client_are_rejected_individually()
    {
        var errors = await PutWhileBlockedAsync("256MiB", count: 400, valueBytes: 3 * Window);
        Assert.InRange(errors.Count, 1, 400 - 170);
        Assert.Equal([StatusMapping.ToStatus(State.StoreError.TooManyRequests).Detail], errors.Distinct());
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Waiting_requests_do_not_count_as_partially_sent()
    {
        // The connection is throttled only after the client has also exceeded its limit on concurrent requests.
        const int Count = BackpressureReader.MaxPartialRequests + 200;
        Assert.Empty(await PutWhileBlockedAsync("4GiB", Count, valueBytes: Window + 1, "--max-client-requests=16"));
    }

    /// <summary>Unlike a gRPC library, this client also sends the data of requests that were rejected.</summary>
    [Theory]
    [Soak(Shard.Members)]
    [InlineData(false, 3 * Window)]
    [InlineData(true, 3 * Window)]
    [InlineData(true, Window)]
    public async Task A_burst_that_outruns_the_handlers_loses_only_the_excess(bool sendsHeadersFirst, int messageBytes)
    {
        const int Count = 400;
        await using var store = await StartAsync("256MiB");
        using var connection = await RawConnection.OpenHttp2Async(store.ClientPort, Token);
        var streams = Enumerable.Range(0, Count).Select(index => 2 * index + 1).ToList();
        var parts = StartOfMessage(Window - 1, messageBytes).Chunk(MaxFrameBytes).ToList();
        IEnumerable<byte[]> Data(int stream) =>
            parts.Select(part => RawConnection.Frame(RawConnection.Data, 0, stream, part));
        var frames = sendsHeadersFirst
            ? streams.Select(stream => HeadersFrame(stream, "Put")).Concat(streams.SelectMany(Data))
            : streams.SelectMany(stream => Data(stream).Prepend(HeadersFrame(stream, "Put")));

        Assert.True(await connection.TrySendAsync(frames.SelectMany(frame => frame).ToArray(), Token));

        // The client has 13.1 MiB. An admitted request takes 72 KiB, and one that has not sent its length takes 8 KiB.
        await Wait.UntilAsync(async () =>
            await store.MetricAsync(Rejected) >= Count - 190 || await store.MetricAsync(Closed) > 0
        );
        Assert.Equal(0, await store.MetricAsync(Closed));
        Assert.InRange(await store.MetricAsync(Rejected), Count - 190, Count - 160);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Unread_responses_count_against_the_next_requests_of_their_client()
    {
        await using var store = await StartAsync("256MiB");
        Assert.Null(await TryPutAsync(new(store.Channel), key: 0, ByteString.CopyFrom(new byte[Window / 2])));
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("0") }.ToByteArray();
        byte[] message = [.. StartOfMessage(GrpcFraming.PrefixSize, range.Length), .. range];
        using var connection = await RawConnection.OpenHttp2Async(store.ClientPort, Token);

        for (var sent = 0; sent < 1_000 && await store.MetricAsync(Rejected) == 0; )
        {
            foreach (var stream in Enumerable.Range(sent, 20).Select(index => 2 * index + 1))
            {
                var data = RawConnection.Frame(RawConnection.Data, RawConnection.EndStream, stream, message);
                Assert.True(await connection.TrySendAsync((byte[])[.. HeadersFrame(stream, "Range"), .. data], Token));
            }
            sent += 20;
            await Wait.UntilAsync(async () => await store.CountCallsAsync("handled", "Range") == sent);
        }

        Assert.NotEqual(0, await store.MetricAsync(Rejected));
        Assert.Equal(0, await store.MetricAsync(Closed));
    }

    [Fact]
    public async Task A_watch_does_not_wait_behind_the_requests_of_its_own_client()
    {
        await using var store = await StartAsync("256MiB", "--max-client-requests=1");
        var (kv, key) = (new KV.KVClient(store.Channel), ByteString.CopyFromUtf8("0"));
        Assert.Null(await TryPutAsync(kv, key: 0, ByteString.CopyFrom(new byte[3 * Window])));
        var range = new RangeRequest { Key = key }.ToByteArray();
        byte[] message = [.. StartOfMessage(GrpcFraming.PrefixSize, range.Length), .. range];
        using var unread = await RawConnection.OpenHttp2Async(store.ClientPort, Token);
        var data = RawConnection.Frame(RawConnection.Data, RawConnection.EndStream, 1, message);
        Assert.True(await unread.TrySendAsync((byte[])[.. HeadersFrame(1, "Range"), .. data], Token));
        await Wait.UntilAsync(async () => await store.MetricAsync("etcd_mvcc_range_total") > 0);
        var queued = await store.MetricAsync(Queued);
        var waiting = TryPutAsync(kv, key: 1, key);
        await Wait.UntilAsync(async () => await store.MetricAsync(Queued) > queued);

        using var watch = new Watch.WatchClient(store.Channel).Watch(null, DateTime.UtcNow.AddSeconds(30), Token);
        await watch.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = key, StartRevision = 1 },
            },
            Token
        );

        var responses = watch.ResponseStream.ReadAllAsync(Token);
        Assert.Equal(key, (await responses.SelectMany(response => response.Events).FirstAsync(Token)).Kv.Key);
        Assert.False(waiting.IsCompleted);
    }

    /// <summary>
    /// Sends puts while an unfinished request holds all memory for the client's large requests. Cancels that request
    /// once every put is queued or has failed, and returns the errors of the puts.
    /// </summary>
    static async Task<List<string>> PutWhileBlockedAsync(
        string budget,
        int count,
        int valueBytes,
        params string[] flags
    )
    {
        await using var store = await StartAsync(budget, flags);
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        using var http = TlsClientTests.Http(null);
        using var blocker = await StartUnfinishedRequestAsync(http, store);
        var kv = new KV.KVClient(channel);
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        List<Task<string?>> puts = [];
        // The client can send all headers of a burst before any data, and those requests really are partially sent.
        foreach (var burst in Enumerable.Range(0, count).Chunk(BackpressureReader.MaxPartialRequests))
        {
            puts.AddRange(burst.Select(key => TryPutAsync(kv, key, value)));
            await Wait.UntilAsync(async () =>
                await store.MetricAsync(Queued) + puts.Count(put => put.IsCompleted) >= puts.Count
            );
        }
        blocker.Abort();
        return [.. (await Task.WhenAll(puts).WaitAsync(TimeSpan.FromMinutes(1), Token)).OfType<string>()];
    }

    static Task<MemberProcess> StartAsync(string budget, params string[] flags) =>
        MemberProcess.StartSingleAsync([
            $"--memory-budget={budget}",
            "--max-read-response-bytes=1048576",
            "--client-io-timeout=10m",
            .. flags,
        ]);

    static byte[] HeadersFrame(int stream, string method) =>
        RawConnection.Frame(
            RawConnection.Headers,
            RawConnection.EndHeaders,
            stream,
            RawConnection.CallHeaders($"/etcdserverpb.KV/{method}")
        );

    /// <summary>Returns the first bytes of a gRPC message, including its prefix.</summary>
    static byte[] StartOfMessage(int sentBytes, int messageBytes)
    {
        var bytes = new byte[sentBytes];
        GrpcFraming.WritePrefix(bytes, messageBytes);
        return bytes;
    }

    /// <summary>Starts a put of 1.9 MB and sends all but its last bytes.</summary>
    static async Task<NoisyClientTests.UnfinishedMessage> StartUnfinishedRequestAsync(
        HttpClient http,
        MemberProcess store
    )
    {
        // Flow control lets the client send this much only after the member has reserved memory for it.
        var content = new NoisyClientTests.UnfinishedMessage(StartOfMessage(1_900_000, 1_900_000));
        _ = http.PostAsync(store.ClientUrl + "/etcdserverpb.KV/Put", content, Token);
        await content.Started;
        return content;
    }

    static async Task<string?> TryPutAsync(KV.KVClient kv, int key, ByteString value)
    {
        try
        {
            await kv.PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"{key}"), Value = value },
                cancellationToken: Token
            );
            return null;
        }
        catch (RpcException exception)
        {
            return exception.Status.Detail;
        }
    }
}
