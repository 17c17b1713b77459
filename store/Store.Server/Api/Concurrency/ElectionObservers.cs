using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.V3electionpb;
using Store.State;

namespace Store.Server;

/// <summary>The stream of the Election service: the leader now, whatever it proclaims, and whoever comes after
/// it.</summary>
sealed class ElectionObservers(
    LockQueue line,
    AccessControl access,
    INode loop,
    MemberIdentity identity,
    LeaderLossMonitor leaderLoss,
    IHostApplicationLifetime lifetime,
    FlowController flow
) : Election.ElectionBase
{
    public override async Task Observe(
        LeaderRequest request,
        IServerStreamWriter<LeaderResponse> responseStream,
        ServerCallContext context
    )
    {
        using var client = StreamScope.Open(context, loop, access, leaderLoss, lifetime);
        var http = context.GetHttpContext();
        var authorization = client.Authorization;
        try
        {
            while (true)
            {
                using var watch = await TellLeaderAsync(
                    request.Name,
                    http,
                    authorization,
                    responseStream,
                    client.Ended
                );
                // None after all (compaction overtook us): look again.
                if (watch is not null)
                    await FollowAsync(watch, http, authorization, responseStream, client.Ended);
            }
        }
        catch (OperationCanceledException) when (client.Ended.IsCancellationRequested)
        {
            throw StatusMapping.ToException(
                context.CancellationToken.IsCancellationRequested
                    ? StoreError.RequestCanceled
                    : client.WhyEnded ?? StoreError.RequestCanceled
            );
        }
    }

    /// <summary>Tells who leads, or else who leads next. What that proclaims is not held afterwards: it may be large,
    /// and nothing may happen for days.</summary>
    /// <returns>What happens to the leader's key from then on.</returns>
    async Task<InternalWatch?> TellLeaderAsync(
        ByteString name,
        HttpContext http,
        StreamAuthorization authorization,
        IServerStreamWriter<LeaderResponse> responses,
        CancellationToken cancellationToken
    )
    {
        long seen;
        var found = await line.FirstAsync(name, new(http));
        try
        {
            if (found.Message is not TxnResponse response)
                throw new RpcException(LockQueue.Refuse(found).Status);
            // The transaction was let in, and does not tell by which users and roles.
            var bearer = await access.AdmitToStreamAsync(http, RequiredAccess.Of(LockQueue.First(name).RequestRange));
            if (bearer.Error != StoreError.None)
                throw new RpcException(LockQueue.Refuse(bearer.Error).Status);
            AuditedCall.Of(http)?.LetIn();
            seen = response.Header.Revision;
            if (response.Responses[0].ResponseRange.Kvs is [var first])
                return await TellLeaderAsync(first, seen, authorization, responses, cancellationToken);
        }
        finally
        {
            found.Release();
        }
        if (await NextAsync(name, seen + 1, cancellationToken) is not { } put)
            return null;
        using var held = await HoldAsync(put, http, cancellationToken);
        var next = KeyValue.Parser.ParseFrom(put.KeyValue.Span);
        return await TellLeaderAsync(next, seen, authorization, responses, cancellationToken);
    }

    async Task<InternalWatch> TellLeaderAsync(
        KeyValue leader,
        long seen,
        StreamAuthorization authorization,
        IServerStreamWriter<LeaderResponse> responses,
        CancellationToken cancellationToken
    )
    {
        authorization.Require();
        seen = Math.Max(seen, leader.ModRevision);
        await SendAsync(leader, seen, responses, cancellationToken);
        return line.WatchKey(leader.Key, seen + 1);
    }

    /// <summary>Waits for somebody to stand in the empty line.</summary>
    async Task<StoredEvent?> NextAsync(ByteString name, long start, CancellationToken cancellationToken)
    {
        using var watch = line.WatchLine(name, start);
        while (await watch.NextAsync(cancellationToken) is { } events)
        {
            if (events.FirstOrDefault(e => !e.IsDelete) is { } put)
                return put;
        }

        return null;
    }

    /// <summary>Tells what the leader proclaims, until its key is gone.</summary>
    async Task FollowAsync(
        InternalWatch watch,
        HttpContext http,
        StreamAuthorization authorization,
        IServerStreamWriter<LeaderResponse> responses,
        CancellationToken cancellationToken
    )
    {
        while (await watch.NextAsync(cancellationToken) is { } events)
        {
            authorization.Require();
            foreach (var change in events)
            {
                if (change.IsDelete)
                    return;
                using var held = await HoldAsync(change, http, cancellationToken);
                var proclaimed = KeyValue.Parser.ParseFrom(change.KeyValue.Span);
                await SendAsync(proclaimed, proclaimed.ModRevision, responses, cancellationToken);
            }
        }
    }

    /// <summary>Twice: there are the message, and what lies there for the client. News of a leader is short, and waits
    /// for nobody's memory.</summary>
    ValueTask<FairLimiter.Permit> HoldAsync(
        StoredEvent change,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        change.KeyValue.Length <= WatchOutput.SmallEventBytes
            ? default
            : flow.Bytes.Events.For(http).AcquireAsync(cancellationToken, 2L * change.KeyValue.Length);

    Task SendAsync(
        KeyValue leader,
        long revision,
        IServerStreamWriter<LeaderResponse> responses,
        CancellationToken cancellationToken
    )
    {
        var response = new LeaderResponse { Header = identity.Header(new(revision), loop.Status), Kv = leader };
        return flow.SendTimeout.SendAsync(responses.WriteAsync(response, cancellationToken));
    }
}
