using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Verifies that a client keeps its connection while the member makes its large requests wait.</summary>
[Tier2]
public sealed class QueuedLargeRequestTests
{
    const int Window = GrpcFrame.SmallMessageBytes;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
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
    public async Task Waiting_requests_do_not_count_as_partially_sent()
    {
        // The connection is throttled only after the client has also exceeded its limit on concurrent requests.
        const int Count = BackpressureReader.MaxPartialRequests + 200;
        Assert.Empty(await PutWhileBlockedAsync("4GiB", Count, valueBytes: Window + 1, "--max-client-requests=16"));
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
        await using var store = await MemberProcess.StartSingleAsync([
            $"--memory-budget={budget}",
            "--max-read-response-bytes=1048576",
            "--client-io-timeout=10m",
            .. flags,
        ]);
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        using var http = TlsClientTests.Http(null);
        using var blocker = await StartUnfinishedRequestAsync(http, store);
        var kv = new KV.KVClient(channel);
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        var puts = Enumerable.Range(0, count).Select(key => TryPutAsync(kv, key, value)).ToList();
        await Wait.UntilAsync(async () =>
            await store.MetricAsync("storecluster_requests_queued_total") + puts.Count(put => put.IsCompleted) >= count
        );
        blocker.Abort();
        return [.. (await Task.WhenAll(puts).WaitAsync(TimeSpan.FromMinutes(1), Token)).OfType<string>()];
    }

    /// <summary>Starts a put of 1 MiB and sends only a part of it.</summary>
    static async Task<NoisyClientTests.UnfinishedMessage> StartUnfinishedRequestAsync(
        HttpClient http,
        MemberProcess store
    )
    {
        // Flow control lets the client send this much only after the member has reserved memory for it.
        var content = new NoisyClientTests.UnfinishedMessage([0, 0, 0x10, 0, 0, .. new byte[4 * Window]]);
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
