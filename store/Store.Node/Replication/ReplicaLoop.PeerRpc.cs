using Store.Node.Peers;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <content>Requests that a particular member must serve, which may be this one.</content>
public sealed partial class ReplicaLoop
{
    internal async Task<PeerRpcResponse> HandleAsync(PeerRpcRequest request, CancellationToken cancellationToken) =>
        request.Method switch
        {
            PeerRpcMethod.RenewLease => await RenewHereAsync(new(request.Argument)),
            PeerRpcMethod.LeaseTimeToLive => await TimeToLiveHereAsync(new(request.Argument)),
            PeerRpcMethod.ChangeMembership => new(
                (
                    await ChangeHereAsync(
                        (ConfigChangeKind)(byte)request.Argument,
                        MemberChange.Parser.ParseFrom(request.Body.Span),
                        cancellationToken
                    )
                ).Error
            ),
            PeerRpcMethod.HashKv => await HashKvHereAsync(new(request.Argument), cancellationToken),
            PeerRpcMethod.CompareContent => new(
                await CompareContentAsync(cancellationToken) ? StoreError.None : StoreError.NotLeader
            ),
            _ => throw new InvalidDataException("unknown request method"),
        };

    /// <returns>Null if another member does not respond within the timeout.</returns>
    async Task<PeerRpcResponse?> CallAsync(
        NodeId member,
        PeerRpcRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        member == Status.Id
            ? await HandleAsync(request, cancellationToken).WaitAsync(cancellationToken)
            : await network.CallAsync(member, request, timeout, cancellationToken);

    /// <summary>Sends an idempotent request to the leader, and again to each new leader, until there is a final result
    /// or the request timeout elapses.</summary>
    async Task<PeerRpcResponse> CallLeaderAsync(PeerRpcRequest request, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        do
        {
            var current = leadership;
            try
            {
                if (
                    !current.Leader.IsNone
                    && await CallAsync(current.Leader, request, options.RequestTimeout, current.Ended)
                        .WaitAsync(cancellationToken)
                        is { } response
                    && IsFinal(response.Error)
                )
                    return response;
            }
            catch (OperationCanceledException) when (current.Ended.IsCancellationRequested)
            {
                // The next leader gets the request.
            }
            await current.WaitForEndAsync(LeaderRetryPause, time, cancellationToken);
        } while (time.GetElapsedTime(started) <= options.RequestTimeout);
        return new(StoreError.Timeout);
    }

    /// <summary>False if another attempt may succeed. A leader that is stopping will have a successor.</summary>
    bool IsFinal(StoreError error) =>
        error is StoreError.None or StoreError.LeaseNotFound || (error == StoreError.Stopped && stopping);
}
