using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Store.State;

namespace Store.Server;

/// <summary>What all long streams have in common: who may open one, and what ends it besides its client.</summary>
sealed class StreamScope : IDisposable
{
    readonly ServerCallContext context;
    readonly CancellationToken stopping;
    readonly CancellationToken leaderLost;
    readonly CancellationToken distrusted;
    readonly CancellationTokenSource ended;

    StreamScope(
        ServerCallContext context,
        StreamAuthorization authorization,
        CancellationToken stopping,
        CancellationToken leaderLost,
        CancellationToken distrusted
    )
    {
        this.context = context;
        this.stopping = stopping;
        this.leaderLost = leaderLost;
        this.distrusted = distrusted;
        Authorization = authorization;
        context.GetHttpContext().Features.Set(authorization);
        ended = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            stopping,
            leaderLost,
            distrusted,
            authorization.Revoked
        );
    }

    /// <summary>A client that asks for a leader ("hasleader") is refused without one; a learner serves no streams but
    /// snapshots, and none comes from a member whose state is wrong.</summary>
    public static StreamScope Open(
        ServerCallContext context,
        INode loop,
        AccessControl access,
        LeaderLossMonitor leaderLoss,
        IHostApplicationLifetime lifetime,
        bool servedByLearners = false
    )
    {
        if (!ClientApiVersion.Admit(context.GetHttpContext().Request.Headers, isStream: true))
            throw StatusMapping.ToException(StoreError.InvalidClientApiVersion);
        if (loop.IsLearner && !servedByLearners)
            throw StatusMapping.ToException(StoreError.NotSupportedForLearner);
        // Not context.RequestHeaders, which throws if any header is not valid gRPC metadata.
        var needsLeader = context.GetHttpContext().Request.Headers["hasleader"].Contains("true");
        if (needsLeader && !leaderLoss.HasLeader)
            throw StatusMapping.ToException(StoreError.NoLeader);
        // The token first: a verdict that comes between is then noticed by one or the other.
        var distrusted = loop.Distrusted;
        if (loop.IsRebuilding)
            throw StatusMapping.ToException(StoreError.MemberRebuilding);
        return new(
            context,
            access.Streams.Open(),
            lifetime.ApplicationStopping,
            needsLeader ? leaderLoss.Lost : CancellationToken.None,
            distrusted
        );
    }

    /// <summary>Everything that <see cref="AccessControl"/> has granted to this stream.</summary>
    public StreamAuthorization Authorization { get; }

    public CancellationToken Ended => ended.Token;

    public Task EndAsync() => ended.CancelAsync();

    /// <summary>Null when nothing but the handler itself has ended the stream.</summary>
    public StoreError? WhyEnded =>
        context.CancellationToken.IsCancellationRequested ? StoreError.WatchCanceled
        : stopping.IsCancellationRequested ? StoreError.Stopped
        : distrusted.IsCancellationRequested ? StoreError.MemberRebuilding
        : leaderLost.IsCancellationRequested ? StoreError.NoLeader
        : !Authorization.IsValid ? StoreError.AuthorizationRevoked
        : null;

    public void Dispose()
    {
        Authorization.Dispose();
        ended.Dispose();
    }
}
