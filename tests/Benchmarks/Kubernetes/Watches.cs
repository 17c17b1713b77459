using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;

namespace Benchmarks;

/// <summary>
/// Runs one pod watch per namespace, one watch on all pods, and one watch on all leases. The watches are distributed
/// across the members.
/// </summary>
sealed class Watches : IAsyncDisposable
{
    public const string Leases = "/registry/leases/kube-node-lease/";

    const int StreamsPerMember = 10;

    readonly Latencies latencies;
    readonly CancellationTokenSource stop = new();
    readonly List<Task> reading = [];

    Watches(Latencies latencies) => this.latencies = latencies;

    public static async Task<Watches> OpenAsync(
        LoopbackCluster cluster,
        Latencies latencies,
        CancellationToken cancellationToken
    )
    {
        var watches = new Watches(latencies);
        string[] prefixes = [Pods.Prefix, Leases, .. Enumerable.Range(0, Pods.Namespaces).Select(Pods.NamespaceOf)];
        foreach (var chunk in prefixes.Chunk(prefixes.Length / (StreamsPerMember * cluster.Members.Count) + 1))
        {
            var member = cluster[watches.reading.Count % cluster.Members.Count];
            var stream = new Watch.WatchClient(member.Channel).Watch(cancellationToken: watches.stop.Token);
            foreach (var prefix in chunk)
            {
                var create = new WatchCreateRequest
                {
                    Key = ByteString.CopyFromUtf8(prefix),
                    RangeEnd = ByteString.CopyFromUtf8(Pods.EndOf(prefix)),
                };
                await stream.RequestStream.WriteAsync(new() { CreateRequest = create }, cancellationToken);
                if (!await stream.ResponseStream.MoveNext(cancellationToken) || !stream.ResponseStream.Current.Created)
                    throw new IOException($"{cluster.Product} did not create a watch.");
            }
            watches.reading.Add(watches.ReadAsync(stream));
        }
        return watches;
    }

    async Task ReadAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> stream)
    {
        using var opened = stream;
        try
        {
            await foreach (var response in stream.ResponseStream.ReadAllAsync(stop.Token))
            foreach (var change in response.Events.Where(change => change.Type == Event.Types.EventType.Put))
                latencies.Record(
                    "watch event (from write to delivery)",
                    BinaryPrimitives.ReadInt64LittleEndian(change.Kv.Value.Span)
                );
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && stop.IsCancellationRequested)
        {
            // The measurement has finished.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(reading);
        stop.Dispose();
    }
}
