using Google.Protobuf;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Replicated;
using Store.Raft.Membership;
using Store.State;
using Store.State.Commands;
using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>
/// Sends membership changes to the leader. The leader validates them, because only the leader knows which members are
/// active and how far each learner has caught up. This class is thread-safe.
/// </summary>
sealed class MembershipRequests(
    ProposalRequests proposals,
    LoopInbox inbox,
    PublishedStatus status,
    PeerNetwork network,
    NodeOptions options,
    TimeProvider time
)
{
    /// <inheritdoc cref="INode.ChangeMembershipAsync"/>
    public async Task<Reply> ChangeAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        change.RequestId = proposals.NextRequestId();
        var started = time.GetTimestamp();
        while (true)
        {
            var current = status.Leadership;
            var reply = await ChangeLocallyAsync(kind, change, cancellationToken);
            if (reply.Error == StoreError.NotLeader && !current.Leader.IsNone && current.Leader != status.Current.Id)
            {
                var error = await ForwardAsync(current, kind, change, cancellationToken);
                reply = new Reply(change.RequestId, error, Result: null);
            }
            // Retrying is safe after NotLeader and NoLeader, because both errors guarantee that the change was not
            // applied and never will be.
            var mayRetry =
                reply.Error == StoreError.NotLeader || (reply.Error == StoreError.NoLeader && status.ExpectsLeader);
            if (!mayRetry || time.GetElapsedTime(started) > options.RequestTimeout)
                return reply;
            await current.WaitForEndAsync(Leadership.RetryDelay, time, cancellationToken);
        }
    }

    /// <summary>
    /// Validates and proposes a membership change. Returns <see cref="StoreError.NotLeader"/> if this member is not the
    /// leader.
    /// </summary>
    public async Task<Reply> ChangeLocallyAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        var id = change.RequestId;
        // Validate the change before proposing it, because a peer can send arbitrary input and a proposal is replicated
        // to every member.
        if (ProposalCheck.Check(kind, change) is not StoreError.None and var invalid)
            return new Reply(id, invalid, Result: null);
        var needsUrls = kind is not (ConfigChangeKind.Remove or ConfigChangeKind.Promote);
        if (needsUrls && !MemberUrls.AreValid(change.Member.PeerURLs))
            return new Reply(id, StoreError.MemberBadUrls, Result: null);
        return await proposals.RequestAsync(id, replica => replica.ChangeMembership(kind, change), cancellationToken);
    }

    /// <summary>
    /// Forwards a membership change to the leader. Success is returned only after this member has also applied the
    /// change, because the caller reads the member list from <see cref="INode.View"/>.
    /// </summary>
    async Task<StoreError> ForwardAsync(
        Leadership current,
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        var request = new PeerRpcRequest(PeerRpcMethod.ChangeMembership, (long)kind, change.ToByteArray());
        var call = network.CallAsync(current.Leader, request, options.RequestTimeout, cancellationToken);
        if (await WaitForResponseAsync(call, current) is not { Error: var error })
            return current.Ended.IsCancellationRequested ? StoreError.TimeoutDueToLeaderFail : StoreError.Timeout;
        if (error != StoreError.None)
            return error;
        cancellationToken.ThrowIfCancellationRequested();
        return await inbox.Read();
    }

    /// <summary>
    /// Waits for the response to a forwarded membership change. If the leader changes, the wait continues for up to one
    /// election timeout. A membership change is not idempotent, and only the old leader knows its outcome. After a
    /// planned leadership transfer, the old leader can still respond.
    /// </summary>
    /// <returns>The response, or <c>null</c> if no response arrived.</returns>
    async Task<PeerRpcResponse?> WaitForResponseAsync(Task<PeerRpcResponse?> call, Leadership current)
    {
        await ((Task)call.WaitAsync(current.Ended)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return await call.WaitAsync(options.ElectionTimeout, time);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
