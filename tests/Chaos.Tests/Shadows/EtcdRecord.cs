using System.Collections.Concurrent;
using System.Collections.Immutable;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Mvccpb;

namespace Chaos.Tests;

/// <summary>
/// Records etcd's keys at every revision, by reading each one from etcd before it is compacted. It uses no watch, so it
/// does not share a mistake with the shadow.
/// </summary>
sealed class EtcdRecord(LoopbackCluster etcd)
{
    readonly ConcurrentDictionary<long, ImmutableArray<KeyValue>> states = [];
    long recorded;

    /// <summary>The last revision that was recorded. etcd must not be compacted beyond it.</summary>
    public long Revision => Volatile.Read(ref recorded);

    public async Task RunAsync(Random random, CancellationToken ended)
    {
        var member = etcd[0];
        while (!ended.IsCancellationRequested)
        {
            var request = new RangeRequest
            {
                Key = ByteString.CopyFrom(0),
                RangeEnd = ByteString.CopyFrom(0),
                Revision = Revision + 1,
                Serializable = true,
            };
            try
            {
                var deadline = DateTime.UtcNow.AddSeconds(1);
                var response = await new KV.KVClient(member.Channel).RangeAsync(
                    request,
                    null,
                    deadline,
                    CancellationToken.None
                );
                var previous = states.GetValueOrDefault(Revision, []).ToHashSet();
                // Unchanged keys are shared, so that a long run fits into memory.
                states[request.Revision] =
                [
                    .. response.Kvs.Select(pair => previous.TryGetValue(pair, out var same) ? same : pair),
                ];
                Volatile.Write(ref recorded, request.Revision);
            }
            catch (RpcException)
            {
                member = random.Pick(etcd.Members);
                await random.DelayAsync(0.01, 0.03);
            }
        }
    }

    public async Task<IEnumerable<KeyValue>> AtAsync(long revision)
    {
        await Wait.UntilAsync(() => Revision >= revision);
        return states[revision];
    }
}
