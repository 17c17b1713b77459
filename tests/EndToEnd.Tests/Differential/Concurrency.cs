using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;

namespace EndToEnd.Tests;

/// <summary>
/// Executes lock and election steps. Each step consists of several requests. If one of them blocks, the other requests
/// of the same step unblock it.
/// </summary>
static class Concurrency
{
    /// <summary>The user that inspects wait queues and evicts waiters from them.</summary>
    public const string AdminUser = "root";

    public static async Task<Reply> AcquireAsync(Calls calls, Step.Acquire step)
    {
        var (name, lease) = step.Request switch
        {
            LockRequest request => (request.Name, request.Lease),
            CampaignRequest request => (request.Name, request.Lease),
            _ => throw new InvalidOperationException($"{step} is not a lock or campaign request."),
        };
        var call = calls.CallAsync(step.Request, step.As);
        var evicted = new List<string>();
        while (!call.IsCompleted)
        {
            var queue = await ReadQueueAsync(calls, name);
            var position = queue.FindIndex(key => key.Key.ToStringUtf8() == $"{name.ToStringUtf8()}/{lease:x}");
            if (position == 0)
                break;
            if (position < 0)
            {
                // The request is still in flight or is about to be rejected.
                await ((Task)call)
                    .WaitAsync(TimeSpan.FromMilliseconds(1))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }
            evicted.Add(Normalizer.Text(queue[0]));
            await calls.CallAsync(new DeleteRangeRequest { Key = queue[0].Key }, AdminUser);
        }
        try
        {
            var response = Normalizer.Normalize(await call);
            return new Reply(
                $"{string.Concat(evicted.Select(key => $"evicted {key}\n"))}{Normalizer.Text(response)}",
                response
            );
        }
        catch (RpcException e)
        {
            return new Reply(
                $"{string.Concat(evicted.Select(key => $"evicted {key}\n"))}{e.StatusCode}: {e.Status.Detail}"
            );
        }
    }

    public static async Task<Reply> ObserveAsync(Calls calls, Step.Observe step)
    {
        var leader = (await ReadQueueAsync(calls, step.Name)).FirstOrDefault();
        if (leader is null)
            return new Reply("no leader");
        using var observation = new Election.ElectionClient(calls.Invoker).Observe(
            new LeaderRequest { Name = step.Name },
            calls.Options(step.As)
        );
        var first = await NextAsync(observation.ResponseStream);
        var proclaimed = Normalizer.Normalize(
            await calls.CallAsync(new ProclaimRequest { Leader = step.Leader, Value = step.Value }, step.As)
        );
        var second = step.Leader.Key == leader.Key ? await NextAsync(observation.ResponseStream) : "";
        return new Reply($"{first}\n{Normalizer.Text(proclaimed)}\n{second}", proclaimed);
    }

    /// <summary>Returns the keys of the current holder and of the waiting clients, in arrival order.</summary>
    static async Task<List<KeyValue>> ReadQueueAsync(Calls calls, ByteString name)
    {
        var range = new RangeRequest
        {
            Key = ByteString.CopyFrom([.. name.Span, (byte)'/']),
            RangeEnd = ByteString.CopyFrom([.. name.Span, (byte)('/' + 1)]),
        };
        var response = (RangeResponse)await calls.CallAsync(range, AdminUser);
        return [.. response.Kvs.OrderBy(key => key.CreateRevision)];
    }

    static async Task<string> NextAsync(IAsyncStreamReader<LeaderResponse> observation) =>
        await observation.MoveNext(CancellationToken.None)
            ? Normalizer.Text(Normalizer.Normalize(observation.Current))
            : "the stream ended";
}
