using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;
using LocalCluster;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Simulates one API server per member. As in Kubernetes, each write is a compare-and-swap against the last revision
/// that was read.
/// </summary>
sealed class ApiServers(LoopbackCluster cluster, Latencies latencies)
{
    const int Nodes = 2_000;
    const int LeaseBytes = 512;
    const int KeysPerPage = 500;
    static readonly TimeSpan PodLifetime = TimeSpan.FromSeconds(10);

    readonly KV.KVClient[] members = [.. cluster.Members.Select(member => new KV.KVClient(member.Channel))];
    readonly long[] leases = new long[Nodes];
    readonly byte[] lease = Keys.Value(new Random(7), LeaseBytes);
    readonly byte[] pod = Keys.Value(new Random(8), Pods.ValueBytes);

    /// <summary>Renews the lease of the next node. The first renewal creates the lease.</summary>
    public async Task RenewLeaseAsync(int number)
    {
        var node = number % Nodes;
        var key = ByteString.CopyFromUtf8($"{Watches.Leases}node-{node:D4}");
        leases[node] = await SwapAsync("lease renewal", number, key, leases[node], lease) ?? leases[node];
    }

    /// <summary>Creates a pod, binds it to a node, and deletes it after a delay.</summary>
    public async Task RunPodAsync(int number, CancellationToken end)
    {
        var key = ByteString.CopyFrom(Pods.KeyOf(Pods.InitialCount + number));
        if (
            await SwapAsync("pod creation", number, key, 0, pod) is not { } created
            || await SwapAsync("pod binding", number, key, created, pod) is not { } bound
        )
            return;
        await Task.Delay(PodLifetime, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!end.IsCancellationRequested)
            await SwapAsync("pod deletion", number, key, bound, null);
    }

    /// <summary>Lists all pods with pagination, at a single revision.</summary>
    public async Task ListPodsAsync(int number)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(Pods.Prefix),
            RangeEnd = ByteString.CopyFromUtf8(Pods.EndOf(Pods.Prefix)),
            Limit = KeysPerPage,
        };
        while (
            await latencies.MeasureAsync("pod list (page of 500)", Member(number).RangeAsync(request)) is { } page
            && page.More
        )
        {
            if (request.Revision == 0)
                request.Revision = page.Header.Revision;
            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
        }
    }

    /// <summary>
    /// Waits for the time specified by <paramref name="after"/>, and then compacts all revisions that were created
    /// before the wait. An API server does the same every five minutes.
    /// </summary>
    public async Task CompactAsync(TimeSpan after, CancellationToken end)
    {
        var revision = (await cluster[0].StatusAsync(end)).Header.Revision;
        await Task.Delay(after, end);
        await latencies.MeasureAsync(
            "compaction",
            Member(0).CompactAsync(new() { Revision = revision }, cancellationToken: end)
        );
    }

    /// <summary>Updates or deletes a key if it still has the given revision.</summary>
    /// <param name="value">
    /// The new value, or <c>null</c> to delete the key. The first bytes of the value are replaced with a timestamp,
    /// which the watchers use to compute their latency.
    /// </param>
    /// <returns>The key's new revision, or <c>null</c> if the request failed.</returns>
    async Task<long?> SwapAsync(string kind, int number, ByteString key, long revision, byte[]? value)
    {
        var put = value is null ? null : new PutRequest { Key = key, Value = WithTimestamp(value) };
        var request = new TxnRequest
        {
            Compare =
            {
                new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Mod,
                    ModRevision = revision,
                },
            },
            Success =
            {
                put is null
                    ? new RequestOp { RequestDeleteRange = new() { Key = key } }
                    : new RequestOp { RequestPut = put },
            },
            Failure = { new RequestOp { RequestRange = new() { Key = key } } },
        };
        var response = await latencies.MeasureAsync(kind, Member(number).TxnAsync(request));
        // A failed comparison means that an earlier request was applied even though it returned an error.
        return response is { Succeeded: false }
            ? response.Responses[0].ResponseRange.Kvs.FirstOrDefault()?.ModRevision
            : response?.Header.Revision;
    }

    static ByteString WithTimestamp(byte[] value)
    {
        var stamped = value.ToArray();
        BinaryPrimitives.WriteInt64LittleEndian(stamped, Stopwatch.GetTimestamp());
        return UnsafeByteOperations.UnsafeWrap(stamped);
    }

    KV.KVClient Member(int number) => members[number % members.Length];
}
