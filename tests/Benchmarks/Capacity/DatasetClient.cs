using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Writes a <see cref="Dataset"/>, and reads and verifies it. Each method describes its result.</summary>
sealed class DatasetClient(Dataset dataset, MemberProcess member, CancellationToken stop)
{
    const int Writers = 4;
    const int KeysPerTransaction = 64;
    const int KeysPerPage = 500;

    static readonly TimeSpan ReadDuration = TimeSpan.FromSeconds(10);
    static readonly ByteString End = ByteString.CopyFromUtf8(Dataset.PrefixEnd);

    KV.KVClient Kv => new(member.Channel);

    public async Task<long> CountAsync()
    {
        var all = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(Dataset.Prefix),
            RangeEnd = End,
            CountOnly = true,
        };
        return (await Kv.RangeAsync(all, cancellationToken: stop)).Count;
    }

    /// <summary>Writes all objects. After an interrupted load, it repeats only the last few transactions.</summary>
    public async Task<string> LoadAsync() =>
        await WriteAsync((int)Math.Max(0, await CountAsync() - 100 * Writers * KeysPerTransaction), step: 1);

    /// <summary>Writes every <paramref name="step"/>th object, starting with the given number.</summary>
    public async Task<string> WriteAsync(int from, int step)
    {
        var (started, bytes) = (Stopwatch.GetTimestamp(), 0L);
        var batches = Enumerable.Sequence(from, dataset.Count - 1, step).Chunk(KeysPerTransaction);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = stop };
        await Parallel.ForEachAsync(batches, parallel, async (numbers, token) =>
        {
            var transaction = new TxnRequest();
            foreach (var key in numbers.Select(Dataset.KeyOf))
                transaction.Success.Add(
                    new RequestOp
                    {
                        RequestPut = new() { Key = key, Value = dataset.ValueOf(key) },
                    }
                );
            await Kv.TxnAsync(transaction, cancellationToken: token);
            Interlocked.Add(ref bytes, transaction.Success.Sum(put => put.RequestPut.Value.Length));
        });
        return $"{bytes / 1e9:N1} GB at {bytes / 1e6 / Stopwatch.GetElapsedTime(started).TotalSeconds:N0} MB/s";
    }

    /// <summary>Reads random objects with several clients.</summary>
    public async Task<string> GetAsync(int clients)
    {
        var latencies = await Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(_ =>
                    Task.Run(
                        () => ReadAsync(_ => new() { Key = Dataset.KeyOf(Random.Shared.Next(dataset.Count)) }),
                        stop
                    )
                )
        );
        foreach (var other in latencies.Skip(1))
            latencies[0].Add(other);
        return Describe(latencies[0], "gets");
    }

    /// <summary>Lists the objects in pages at one revision, as the Kubernetes API server does.</summary>
    public async Task<string> ListAsync()
    {
        var revision = (await member.StatusAsync(stop)).Header.Revision;
        var latency = await ReadAsync(previous =>
            new()
            {
                Key = previous is { More: true }
                    ? ByteString.CopyFrom([.. previous.Kvs[^1].Key, 0])
                    : ByteString.CopyFromUtf8(Dataset.Prefix),
                RangeEnd = End,
                Limit = KeysPerPage,
                Revision = revision,
            }
        );
        return Describe(latency, "pages");
    }

    /// <summary>Sends one read after the other and compares each value with the dataset.</summary>
    /// <param name="next">Creates a request from the previous response.</param>
    async Task<Histogram> ReadAsync(Func<RangeResponse?, RangeRequest> next)
    {
        var (latency, started) = (new Histogram(), Stopwatch.GetTimestamp());
        for (RangeResponse? response = null; Stopwatch.GetElapsedTime(started) < ReadDuration; )
        {
            var (request, sent) = (next(response), Stopwatch.GetTimestamp());
            response = await Kv.RangeAsync(request, cancellationToken: stop);
            latency.Record(Histogram.NanosecondsSince(sent));
            if (response.Kvs.Count == 0 || response.Kvs.Any(pair => pair.Value != dataset.ValueOf(pair.Key)))
                throw new IOException($"The read of {request.Key.ToStringUtf8()} returned wrong data.");
        }
        return latency;
    }

    static string Describe(Histogram latency, string unit) =>
        $"{latency.Count / ReadDuration.TotalSeconds:N0} {unit}/s, p50 {latency.At(0.5).TotalMilliseconds:N1} ms,"
        + $" p99 {latency.At(0.99).TotalMilliseconds:N1} ms";
}
