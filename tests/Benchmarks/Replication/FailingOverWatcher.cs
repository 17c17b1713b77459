using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Watches a writer's keys, and resumes at the other cluster when its stream ends.</summary>
sealed class FailingOverWatcher(Watch.WatchClient first, Watch.WatchClient second, FailingOverWriter writer)
{
    readonly ConcurrentDictionary<long, long> arrivals = [];

    /// <summary>The timestamp at which each revision arrived.</summary>
    public IReadOnlyDictionary<long, long> Arrivals => arrivals;

    /// <summary>The number of repeated events and canceled watches. A cancellation would require a new list.</summary>
    public int Errors { get; private set; }

    /// <summary>Watches until the last write of the writer has arrived, or the watch is canceled.</summary>
    public async Task RunAsync(long from, Task writing, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watching = WatchAsync(from, end.Token);
        await writing;
        while (!arrivals.ContainsKey(writer.Acknowledged[^1].Revision) && !watching.IsCompleted)
            await Task.Delay(10, cancellationToken);
        await end.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task WatchAsync(long from, CancellationToken end)
    {
        for (var attempt = 0; !end.IsCancellationRequested; attempt++)
        {
            using var call = (attempt % 2 == 0 ? first : second).Watch(cancellationToken: end);
            var create = new WatchCreateRequest
            {
                Key = writer.Prefix,
                RangeEnd = writer.PrefixEnd,
                StartRevision = from,
            };
            try
            {
                await call.RequestStream.WriteAsync(new() { CreateRequest = create }, end);
                while (await call.ResponseStream.MoveNext(end) && !call.ResponseStream.Current.Canceled)
                    foreach (var revision in call.ResponseStream.Current.Events.Select(change => change.Kv.ModRevision))
                    {
                        Errors += arrivals.TryAdd(revision, Stopwatch.GetTimestamp()) ? 0 : 1;
                        from = revision + 1;
                    }
                Errors++;
                return;
            }
            catch (RpcException)
            {
                await Task.Delay(10, end);
            }
        }
    }
}
