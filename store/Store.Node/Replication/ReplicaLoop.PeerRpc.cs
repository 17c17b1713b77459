using Store.Node.Peers;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;
using Store.State;

namespace Store.Node.Replication;

/// <content>Routes requests that a specific member must serve, which may be the local member.</content>
public sealed partial class ReplicaLoop
{
    internal async Task<PeerRpcResponse> HandleAsync(PeerRpcRequest request, CancellationToken cancellationToken) =>
        request.Method switch
        {
            PeerRpcMethod.RenewLease => await RenewLocalAsync(new(request.Argument)),
            PeerRpcMethod.LeaseTimeToLive => await TimeToLiveLocalAsync(new(request.Argument)),
            PeerRpcMethod.ChangeMembership => new(
                (
                    await ChangeMembershipLocalAsync(
                        (ConfigChangeKind)(byte)request.Argument,
                        MemberChange.Parser.ParseFrom(request.Body.Span),
                        cancellationToken
                    )
                ).Error
            ),
            PeerRpcMethod.HashKv => await HashKvLocalAsync(new(request.Argument), cancellationToken),
            PeerRpcMethod.CompareContent => new(
                await CompareContentAsync(cancellationToken) ? StoreError.None : StoreError.NotLeader
            ),
            _ => throw new InvalidDataException("unknown request method"),
        };

    /// <summary>Sends a request to a member, or handles it locally if the target is this member.</summary>
    /// <returns>The response, or <c>null</c> if a remote member does not respond within the timeout.</returns>
    async Task<PeerRpcResponse?> CallAsync(
        NodeId member,
        PeerRpcRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        member == Status.Id
            ? await HandleAsync(request, cancellationToken).WaitAsync(cancellationToken)
            : await network.CallAsync(member, request, timeout, cancellationToken);

    /// <summary>
    /// Sends an idempotent request to the leader, and retries with each new leader until there is a final result or the
    /// request timeout elapses.
    /// </summary>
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
                // The request is retried with the next leader.
            }
            await current.WaitForEndAsync(LeaderRetryDelay, time, cancellationToken);
        } while (time.GetElapsedTime(started) <= options.RequestTimeout);
        return new(StoreError.Timeout);
    }

    /// <summary>
    /// Returns whether an error is final. Returns <c>false</c> if a retry may succeed, for example because the leader
    /// is stopping and a new leader will be elected.
    /// </summary>
    bool IsFinal(StoreError error) =>
        error is StoreError.None or StoreError.LeaseNotFound || (error == StoreError.Stopped && stopping);
}
