using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Simulates a small Kubernetes control plane. Like an API server, it has one connection and one watch for each
/// resource type. It updates its objects at a fixed rate.
/// </summary>
sealed class ControlPlane : IDisposable
{
    public const int Objects = 1_000,
        ObjectBytes = 2_000,
        Resources = 60,
        WritesPerSecond = 5;

    readonly GrpcChannel[] channels;
    readonly CancellationTokenSource closed = new();
    int brokenWatches;

    /// <summary>Creates the connections, which are spread over the members and opened on first use.</summary>
    /// <param name="user">The common name of the client certificate.</param>
    public ControlPlane(LoopbackCluster cluster, string user, int connections = Resources)
    {
        var files = cluster.Certificates!.Files;
        cluster.Certificates.IssueClient(user);
        var identity = X509Certificate2.CreateFromPemFile(files[user + ".crt"], files[user + ".key"]);
        var tls = cluster.Certificates.ForClients();
        tls.LocalCertificateSelectionCallback = null;
        tls.ClientCertificateContext = SslStreamCertificateContext.Create(identity, null, offline: true);
        channels = [.. Enumerable.Range(0, connections).Select(Connect)];

        GrpcChannel Connect(int number) =>
            GrpcChannel.ForAddress(
                cluster[number % cluster.Members.Count].ClientUrl,
                new()
                {
                    HttpHandler = new SocketsHttpHandler { SslOptions = tls },
                    DisposeHttpClient = true,
                }
            );
    }

    /// <summary>The number of watches that were canceled or whose stream ended.</summary>
    public int BrokenWatches => Volatile.Read(ref brokenWatches);

    public KV.KVClient Kv(int number) => new(channels[number % channels.Length]);

    public static ByteString KeyOf(int number) => ByteString.CopyFromUtf8($"{PrefixOf(number)}/default/o{number}");

    /// <summary>Returns random bytes, so that compression does not shrink the data.</summary>
    public static ByteString Value(int bytes = ObjectBytes)
    {
        var value = new byte[bytes];
        Random.Shared.NextBytes(value);
        return UnsafeByteOperations.UnsafeWrap(value);
    }

    /// <summary>Writes the keys with the given numbers in transactions, and returns the last revision.</summary>
    public async Task<long> FillAsync(Range numbers, int valueBytes, CancellationToken cancellationToken)
    {
        var revision = 0L;
        foreach (var chunk in Enumerable.Range(numbers.Start.Value, numbers.End.Value - numbers.Start.Value).Chunk(100))
        {
            var txn = new TxnRequest { Success = { chunk.Select(number => Put(number, valueBytes)) } };
            revision = (await Kv(0).TxnAsync(txn, cancellationToken: cancellationToken)).Header.Revision;
        }
        return revision;
    }

    /// <summary>Writes the objects and starts the watches. Returns the revision of the last object.</summary>
    public async Task<long> StartAsync(CancellationToken cancellationToken)
    {
        var revision = await FillAsync(..Objects, ObjectBytes, cancellationToken);
        for (var resource = 0; resource < Resources; resource++)
        {
            var watch = new Watch.WatchClient(channels[resource]).Watch(cancellationToken: closed.Token);
            var create = new WatchCreateRequest
            {
                Key = ByteString.CopyFromUtf8(PrefixOf(resource) + "/"),
                RangeEnd = ByteString.CopyFromUtf8(PrefixOf(resource) + "0"),
                StartRevision = revision + 1,
                PrevKv = true,
            };
            await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, cancellationToken);
            _ = FollowAsync(watch);
        }
        return revision;
    }

    /// <summary>Updates objects until the token is canceled, without waiting for earlier updates.</summary>
    public async Task WriteAsync(Latencies latencies, CancellationToken end)
    {
        var (started, running) = (Stopwatch.GetTimestamp(), new List<Task>());
        for (var tick = Random.Shared.NextDouble(); ; tick++)
        {
            var early = TimeSpan.FromSeconds(tick / WritesPerSecond) - Stopwatch.GetElapsedTime(started);
            if (early > TimeSpan.Zero)
                await Task.Delay(early, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (end.IsCancellationRequested)
                break;
            var number = Random.Shared.Next(Objects);
            var exists = new Compare
            {
                Key = KeyOf(number),
                Target = Compare.Types.CompareTarget.Mod,
                Result = Compare.Types.CompareResult.Greater,
                ModRevision = 0,
            };
            var update = new TxnRequest { Compare = { exists }, Success = { Put(number, ObjectBytes) } };
            running.Add(latencies.MeasureAsync("update", Kv(number).TxnAsync(update, cancellationToken: closed.Token)));
        }
        await Task.WhenAll(running);
    }

    public void Dispose()
    {
        closed.Cancel();
        foreach (var channel in channels)
            channel.Dispose();
        closed.Dispose();
    }

    static string PrefixOf(int number) => $"/registry/resource{number % Resources}";

    static RequestOp Put(int number, int valueBytes) =>
        new()
        {
            RequestPut = new() { Key = KeyOf(number), Value = Value(valueBytes) },
        };

    async Task FollowAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch)
    {
        using (watch)
        {
            try
            {
                while (await watch.ResponseStream.MoveNext() && !watch.ResponseStream.Current.Canceled) { }
            }
            catch (RpcException)
            {
                // Counted below.
            }
        }
        Interlocked.Increment(ref brokenWatches);
    }
}
