using Google.Protobuf;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.V3electionpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.Api.Concurrency;

/// <summary>
/// Implements the Observe stream of the Election service. The stream reports the current leader, every value that the
/// leader proclaims, and each subsequent leader.
/// </summary>
public sealed class ElectionObservers(LockQueue queue, INode node, MemberIdentity identity, FlowController flow)
{
    public async Task ObserveAsync(LeaderRequest request, RpcCall call)
    {
        while (true)
        {
            using var watch = await SendLeaderAsync(request.Name, call);
            // A null watch means that the events were compacted, so the queue must be read again.
            if (watch is not null)
                await FollowAsync(watch, call);
        }
    }

    /// <summary>
    /// Sends the current leader to the client. If the election has no leader, waits until one is elected. The memory
    /// for the leader's value is released afterward, because the value may be large and the stream may be idle for
    /// days.
    /// </summary>
    /// <returns>A watch for later changes to the leader's key.</returns>
    async Task<InternalWatch?> SendLeaderAsync(ByteString name, RpcCall call)
    {
        long seen;
        var found = await queue.ReadFirstAsync(name, call);
        try
        {
            if (found.Message is not TxnResponse response)
                throw new RpcException(found.AsUnknown().Status);
            seen = response.Header.Revision;
            if (response.Responses[0].ResponseRange.Kvs is [var first])
                return await SendAndWatchAsync(first, seen, call);
        }
        finally
        {
            found.Release();
        }
        return await SendFirstCandidateAsync(name, seen, call);
    }

    async Task<InternalWatch> SendAndWatchAsync(KeyValue leader, long seen, RpcCall call)
    {
        seen = Math.Max(seen, leader.ModRevision);
        await SendAsync(leader, seen, call);
        return queue.WatchKey(leader.Key, seen + 1, call);
    }

    /// <summary>Waits for the first candidate in an empty queue, and sends it.</summary>
    async Task<InternalWatch?> SendFirstCandidateAsync(ByteString name, long seen, RpcCall call)
    {
        using var watch = queue.WatchQueue(name, seen + 1, call);
        while (await watch.NextAsync(call.Aborted) is { } events)
        {
            if (events.FirstOrDefault(e => !e.IsDelete) is { } put)
                return await SendAndWatchAsync(KeyValue.Parser.ParseFrom(put.KeyValue.Span), seen, call);
        }
        return null;
    }

    /// <summary>Sends the values that the leader proclaims, until its key is deleted.</summary>
    async Task FollowAsync(InternalWatch watch, RpcCall call)
    {
        while (await watch.NextAsync(call.Aborted) is { } events)
        {
            foreach (var change in events)
            {
                if (change.IsDelete)
                    return;

                var proclaimed = KeyValue.Parser.ParseFrom(change.KeyValue.Span);
                await SendAsync(proclaimed, proclaimed.ModRevision, call);
            }
        }
    }

    /// <summary>Sends a copy, because the stream translates a tenant's keys in place.</summary>
    Task SendAsync(KeyValue leader, long revision, RpcCall call)
    {
        call.Stream!.ThrowIfRevoked();
        var response = new LeaderResponse { Header = identity.Header(new(revision), node.Status), Kv = leader.Clone() };
        return flow.SendTimeout.SendAsync(call.Stream.WriteAsync(response, call.Aborted));
    }
}
