using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Writes new keys one at a time, and alternates between two clusters while they reject it, like a client whose
/// endpoint is repointed immediately.
/// </summary>
sealed class FailingOverWriter(KV.KVClient first, KV.KVClient second, string prefix)
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    readonly KV.KVClient[] clusters = [first, second];
    readonly List<(ByteString Key, long Revision, long Timestamp)> acknowledged = [];

    public ByteString Prefix { get; } = ByteString.CopyFromUtf8(prefix + "/");

    public ByteString PrefixEnd { get; } = ByteString.CopyFromUtf8(prefix + "0");

    /// <summary>The acknowledged writes in order. Read it only after <see cref="RunAsync"/> has completed.</summary>
    public IReadOnlyList<(ByteString Key, long Revision, long Timestamp)> Acknowledged => acknowledged;

    public TimeSpan LongestPause =>
        acknowledged.Zip(acknowledged.Skip(1), (a, b) => Stopwatch.GetElapsedTime(a.Timestamp, b.Timestamp)).Max();

    /// <summary>Writes until a task has completed and one more write has been acknowledged.</summary>
    public async Task RunAsync(Task until, CancellationToken cancellationToken)
    {
        for (var (number, isDone) = (0, false); !isDone; number++)
        {
            var (key, isLast) = (ByteString.CopyFromUtf8($"{prefix}/{number:d9}"), until.IsCompleted);
            try
            {
                var put = new PutRequest { Key = key, Value = ControlPlane.Value(256) };
                var response = await clusters[0].PutAsync(put, cancellationToken: cancellationToken);
                acknowledged.Add((key, response.Header.Revision, Stopwatch.GetTimestamp()));
                isDone = isLast;
            }
            catch (RpcException) when (!cancellationToken.IsCancellationRequested && !until.IsFaulted)
            {
                Array.Reverse(clusters);
            }
            await Task.Delay(Interval, cancellationToken);
        }
        await until;
    }

    /// <summary>Returns the number of acknowledged keys that the cluster that accepted the last write lacks.</summary>
    public async Task<int> CountLostAsync(CancellationToken cancellationToken)
    {
        var range = new RangeRequest
        {
            Key = Prefix,
            RangeEnd = PrefixEnd,
            KeysOnly = true,
        };
        var found = await clusters[0].RangeAsync(range, cancellationToken: cancellationToken);
        return acknowledged.Select(write => write.Key).Except(found.Kvs.Select(pair => pair.Key)).Count();
    }
}
