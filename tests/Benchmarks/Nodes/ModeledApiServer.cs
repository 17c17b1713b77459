using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Speaks to the members as one API server does. For each resource type, it connects, lists and then watches. Once per
/// second, it reads the revision and requests the progress of each busy watch, as for a consistent list.
/// </summary>
sealed class ModeledApiServer(NodeLoad load, IReadOnlyList<MemberProcess> endpoints, int number)
{
    /// <summary>The number of other resource types, whose watches are idle.</summary>
    const int QuietResources = 60;

    static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    readonly TaskCompletionSource ready = new();
    int listing = load.Resources.Count;

    /// <summary>Completes when all lists have finished.</summary>
    public Task Ready => ready.Task;

    /// <summary>Runs until the token is canceled, and then finishes the writes that it has accepted.</summary>
    public Task RunAsync(CancellationToken end) =>
        Task.WhenAll([
            .. load.Resources.Select((resource, index) => ServeAsync(resource, number + index, end)),
            .. Enumerable.Range(0, QuietResources).Select(index => WatchQuietAsync(index, end)),
        ]);

    /// <summary>Lists as Kubernetes 1.37 does, and returns the revision.</summary>
    static async Task<long> ListAsync(KV.KVClient kv, string prefix, CancellationToken end)
    {
        var request = ApiServerRequests.List(prefix);
        try
        {
            using var stream = kv.RangeStream(new(request) { Limit = 0 }, cancellationToken: end);
            var revision = 0L;
            await foreach (var chunk in stream.ResponseStream.ReadAllAsync(end))
                revision = chunk.RangeResponse.Header?.Revision ?? revision;
            return revision;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            var page = await kv.RangeAsync(request, cancellationToken: end);
            for (request.Revision = page.Header.Revision; page.More; )
            {
                request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
                page = await kv.RangeAsync(request, cancellationToken: end);
            }
            return request.Revision;
        }
    }

    async Task ServeAsync(Resource resource, int turn, CancellationToken end)
    {
        var client = await load.Loop.InvokeAsync(() => load.Connect(resource));
        long? listed = null;
        await RepeatAsync(
            turn,
            async member =>
            {
                listed = await ListAsync(new(member.Channel), resource.Prefix, end);
                return false;
            },
            end
        );
        if (listed is null)
            return;
        var watch = await load.Loop.InvokeAsync(() => load.Serve(resource, client, listed.Value));
        if (Interlocked.Decrement(ref listing) == 0)
            ready.SetResult();
        await RepeatAsync(
            turn,
            async member =>
            {
                var read = ApiServerRequests.CurrentRevision(resource.Prefix);
                await new KV.KVClient(member.Channel).RangeAsync(read, cancellationToken: end);
                await load.Loop.InvokeAsync(watch.RequestProgress);
                return true;
            },
            end
        );
        await load.Loop.InvokeAsync(() => load.Drain(resource, client));
        while (!await load.Loop.InvokeAsync(() => client.IsIdle))
            await Task.Delay(Backoff / 10, CancellationToken.None);
        await load.Loop.InvokeAsync(client.Close);
        await load.Loop.InvokeAsync(watch.Close);
    }

    Task WatchQuietAsync(int index, CancellationToken end) =>
        RepeatAsync(
            index,
            async member =>
            {
                using var channel = member.NewChannel();
                using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: end);
                await watch.RequestStream.WriteAsync(ApiServerRequests.Watch($"/registry/quiet{index}/", 0), end);
                while (await watch.ResponseStream.MoveNext(end)) { }
                return true;
            },
            end
        );

    /// <summary>Calls the members in turn, once per second, until a call returns <c>false</c>.</summary>
    async Task RepeatAsync(int turn, Func<MemberProcess, Task<bool>> call, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                if (!await call(endpoints[turn++ % NodeLoad.Members]))
                    return;
            }
            catch (Exception e) when (e is RpcException or OperationCanceledException)
            {
                // The member is restarting or overloaded, or the API server is stopping.
            }
            await Task.Delay(Backoff, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
