using Google.Protobuf;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <content>Changes of membership are judged where it is known who is alive and how far each learner is: at the
/// leader.</content>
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
            var answer = await ChangeHereAsync(kind, change, cancellationToken);
            if (answer.Error == StoreError.NotLeader && !current.Leader.IsNone && current.Leader != Status.Id)
                answer = await ChangeAtLeaderAsync(current, kind, change, cancellationToken);
            // Both errors guarantee that the change was not made, and never will be.
            var mayRetry =
                answer.Error == StoreError.NotLeader || (answer.Error == StoreError.NoLeader && ExpectsLeader);
            if (!mayRetry || time.GetElapsedTime(started) > options.RequestTimeout)
                return answer;
            await current.WaitForEndAsync(LeaderRetryPause, time, cancellationToken);
        }
    }

    public async Task<StoreError> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken)
    {
        var id = NextRequestId();
        return (await RequestAsync(id, replica => replica.TransferLeadership(id, target), cancellationToken)).Error;
    }

    /// <summary>Starts an operation on the loop's thread, and waits for the reply with the request ID.</summary>
    async Task<Reply> RequestAsync(ulong id, Action<Replica> start, CancellationToken cancellationToken)
    {
        var answer = new Proposal(null);
        var posted = inbox.Post(replica =>
        {
            // The ID is in use if a peer repeats its request.
            if (answers.TryAdd(id, answer))
                start(replica);
            else
                answer.TrySetResult(new(id, StoreError.TooManyRequests, null));
        });
        return posted ? await answer.Task.WaitAsync(cancellationToken) : new(id, StoreError.Stopped, null);
    }

    /// <summary>On the leader; elsewhere NotLeader.</summary>
    internal async Task<Reply> ChangeHereAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        var id = change.RequestId;
        // Another member may ask for anything, and what is proposed stands in the log of all.
        if (ProposalCheck.Check(kind, change) is not StoreError.None and var flaw)
            return new(id, flaw, null);
        if (
            kind is not (ConfigChangeKind.Remove or ConfigChangeKind.Promote)
            && !MemberUrls.AreValid(change.Member.PeerURLs)
        )
            return new(id, StoreError.MemberBadUrls, null);
        return await RequestAsync(id, replica => replica.ChangeMembership(kind, change), cancellationToken);
    }

    /// <summary>The leader's answer, given here only once the change is applied here too: the caller reads the members
    /// from <see cref="View"/>.</summary>
    async Task<Reply> ChangeAtLeaderAsync(
        Leadership current,
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        var request = new PeerRpcRequest(PeerRpcMethod.ChangeMembership, (long)kind, change.ToByteArray());
        var asking = CallAsync(current.Leader, request, options.RequestTimeout, cancellationToken);
        if (await UntilLeaderIsGoneAsync(asking, current) is not { Error: var error })
        {
            var hasChanged = current.Ended.IsCancellationRequested;
            return new(change.RequestId, hasChanged ? StoreError.TimeoutDueToLeaderFail : StoreError.Timeout, null);
        }

        if (error == StoreError.None)
            error = await ReadIndexAsync(cancellationToken);
        return new(change.RequestId, error, null);
    }

    /// <summary>A membership change is not idempotent, and only the old leader knows its outcome. After a planned
    /// transfer that member still responds, so it is given one election timeout.</summary>
    /// <returns>Null without a response.</returns>
    async Task<PeerRpcResponse?> UntilLeaderIsGoneAsync(Task<PeerRpcResponse?> asking, Leadership current)
    {
        await ((Task)asking.WaitAsync(current.Ended)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return await asking.WaitAsync(options.ElectionTimeout, time);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
