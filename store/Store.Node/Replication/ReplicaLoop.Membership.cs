using Google.Protobuf;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;
using Store.State;
using Store.State.Commands;
using Store.State.Replicas;

namespace Store.Node.Replication;

/// <content>
/// Handles membership changes. The leader validates them, because only the leader knows which members are active and
/// how far each learner has caught up.
/// </content>
public sealed partial class ReplicaLoop
{
    public async Task<Reply> ChangeMembershipAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        change.RequestId = NextRequestId();
        var started = time.GetTimestamp();
        while (true)
        {
            var current = leadership;
            var response = await ChangeMembershipLocalAsync(kind, change, cancellationToken);
            if (response.Error == StoreError.NotLeader && !current.Leader.IsNone && current.Leader != Status.Id)
                response = await ForwardMembershipChangeAsync(current, kind, change, cancellationToken);
            // Retrying is safe after NotLeader and NoLeader, because both errors guarantee that the change was not
            // applied and never will be.
            var mayRetry =
                response.Error == StoreError.NotLeader || (response.Error == StoreError.NoLeader && ExpectsLeader);
            if (!mayRetry || time.GetElapsedTime(started) > options.RequestTimeout)
                return response;
            await current.WaitForEndAsync(LeaderRetryDelay, time, cancellationToken);
        }
    }

    public async Task<StoreError> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken)
    {
        var id = NextRequestId();
        return (await RequestAsync(id, replica => replica.TransferLeadership(id, target), cancellationToken)).Error;
    }

    /// <summary>Starts an operation on the replica thread and waits for the reply with the given request ID.</summary>
    async Task<Reply> RequestAsync(ulong id, Action<Replica> start, CancellationToken cancellationToken)
    {
        var response = new Proposal(null);
        var posted = inbox.Post(replica =>
        {
            // The ID is already in use if a peer repeats its request.
            if (pendingProposals.TryAdd(id, response))
                start(replica);
            else
                response.TrySetResult(new(id, StoreError.TooManyRequests, null));
        });
        return posted ? await response.Task.WaitAsync(cancellationToken) : new(id, StoreError.Stopped, null);
    }

    /// <summary>
    /// Validates and proposes a membership change. Returns <see cref="StoreError.NotLeader"/> if this member is not the
    /// leader.
    /// </summary>
    internal async Task<Reply> ChangeMembershipLocalAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        var id = change.RequestId;
        // Validate the change before proposing it, because a peer can send arbitrary input and a proposal is replicated
        // to every member.
        if (ProposalCheck.Check(kind, change) is not StoreError.None and var invalid)
            return new(id, invalid, null);
        if (
            kind is not (ConfigChangeKind.Remove or ConfigChangeKind.Promote)
            && !MemberUrls.AreValid(change.Member.PeerURLs)
        )
            return new(id, StoreError.MemberBadUrls, null);
        return await RequestAsync(id, replica => replica.ChangeMembership(kind, change), cancellationToken);
    }

    /// <summary>
    /// Forwards a membership change to the leader. The reply is returned only after this member has also applied the
    /// change, because the caller reads the member list from <see cref="View"/>.
    /// </summary>
    async Task<Reply> ForwardMembershipChangeAsync(
        Leadership current,
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        var request = new PeerRpcRequest(PeerRpcMethod.ChangeMembership, (long)kind, change.ToByteArray());
        var call = CallAsync(current.Leader, request, options.RequestTimeout, cancellationToken);
        if (await WaitForLeaderResponseAsync(call, current) is not { Error: var error })
        {
            var hasChanged = current.Ended.IsCancellationRequested;
            return new(change.RequestId, hasChanged ? StoreError.TimeoutDueToLeaderFail : StoreError.Timeout, null);
        }

        if (error == StoreError.None)
            error = await ReadIndexAsync(cancellationToken);
        return new(change.RequestId, error, null);
    }

    /// <summary>
    /// Waits for the response to a forwarded membership change. If the leader changes, the wait continues for up to one
    /// election timeout. A membership change is not idempotent, and only the old leader knows its outcome. After a
    /// planned leadership transfer, the old leader can still respond.
    /// </summary>
    /// <returns>The response, or <c>null</c> if no response arrived.</returns>
    async Task<PeerRpcResponse?> WaitForLeaderResponseAsync(Task<PeerRpcResponse?> call, Leadership current)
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
