using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;
using Store.State;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.Node.Loop;

/// <summary>
/// Routes requests that a specific member must serve, which may be the local member. This class is thread-safe.
/// </summary>
sealed class PeerRpcRouter(
    LoopInbox inbox,
    PublishedStatus status,
    MembershipRequests membership,
    ContentComparer content,
    PeerConfirmations confirmations,
    PeerNetwork network,
    NodeOptions options,
    TimeProvider time
)
{
    /// <summary>Serves a request on this member.</summary>
    public async Task<PeerRpcResponse> HandleAsync(PeerRpcRequest request, CancellationToken cancellationToken) =>
        request.Method switch
        {
            _ when PeerConfirmations.IsQuery(request) => confirmations.Respond(),
            PeerRpcMethod.RenewLease => await inbox.Renew(new LeaseId(request.Argument)),
            PeerRpcMethod.LeaseTimeToLive => await TimeToLiveAsync(new LeaseId(request.Argument)),
            PeerRpcMethod.ChangeMembership => await ChangeMembershipAsync(request, cancellationToken),
            PeerRpcMethod.HashKv => await content.HashAsync(new Revision(request.Argument), cancellationToken),
            PeerRpcMethod.CompareContent => await CompareContentAsync(cancellationToken),
            _ => throw new InvalidDataException("unknown request method"),
        };

    /// <summary>Sends a request to a member, or handles it locally if the target is this member.</summary>
    /// <returns>The response, or <c>null</c> if a remote member does not respond within the timeout.</returns>
    public async Task<PeerRpcResponse?> CallAsync(
        NodeId member,
        PeerRpcRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        member == status.Current.Id
            ? await HandleAsync(request, cancellationToken).WaitAsync(cancellationToken)
            : await network.CallAsync(member, request, timeout, cancellationToken);

    /// <summary>
    /// Sends an idempotent request to the leader, and retries with each new leader until there is a final result or the
    /// request timeout elapses.
    /// </summary>
    public async Task<PeerRpcResponse> CallLeaderAsync(PeerRpcRequest request, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        do
        {
            var current = status.Leadership;
            try
            {
                if (!current.Leader.IsNone)
                {
                    var call = CallAsync(current.Leader, request, options.RequestTimeout, current.Ended);
                    if (await call.WaitAsync(cancellationToken) is { } response && IsFinal(response.Error))
                        return response;
                }
            }
            catch (OperationCanceledException) when (current.Ended.IsCancellationRequested)
            {
                // The request is retried with the next leader.
            }
            await current.WaitForEndAsync(Leadership.RetryDelay, time, cancellationToken);
        } while (time.GetElapsedTime(started) <= options.RequestTimeout);
        return new PeerRpcResponse(StoreError.Timeout);
    }

    /// <summary>
    /// Returns whether an error is final. Returns <c>false</c> if a retry may succeed, for example because the leader
    /// is stopping and a new leader will be elected.
    /// </summary>
    bool IsFinal(StoreError error) =>
        error
            is StoreError.None
                or StoreError.LeaseNotFound
                or StoreError.TenantSuspended
                or StoreError.TenantUnavailable
        || (error == StoreError.Stopped && inbox.IsStopping);

    async Task<PeerRpcResponse> TimeToLiveAsync(LeaseId id)
    {
        if (await inbox.Read() is not StoreError.None and var error)
            return new PeerRpcResponse(error);
        var lease = await inbox.QueryAsync(replica => replica.TimeToLive(id));
        return new PeerRpcResponse(lease.Error, lease.GrantedSeconds, lease.RemainingSeconds);
    }

    async Task<PeerRpcResponse> ChangeMembershipAsync(PeerRpcRequest request, CancellationToken cancellationToken)
    {
        var kind = (ConfigChangeKind)(byte)request.Argument;
        var change = MemberChange.Parser.ParseFrom(request.Body.Span);
        var reply = await membership.ChangeLocallyAsync(kind, change, cancellationToken);
        return new PeerRpcResponse(reply.Error);
    }

    async Task<PeerRpcResponse> CompareContentAsync(CancellationToken cancellationToken) =>
        new(await content.CompareAsync(cancellationToken) ? StoreError.None : StoreError.NotLeader);
}
