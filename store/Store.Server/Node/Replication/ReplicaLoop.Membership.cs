using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Server;

/// <content>Changes of membership are judged where it is known who is alive and how far each learner is: at the
/// leader.</content>
public sealed partial class ReplicaLoop
{
    /// <summary>On the leader; elsewhere NotLeader.</summary>
    internal async Task<Reply> ChangeHereAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    )
    {
        // Another member may ask for anything, and what is proposed stands in the log of all.
        if (ProposalCheck.Check(kind, change) is not StoreError.None and var flaw)
            return new(change.RequestId, flaw, null);
        if (
            kind is not (ConfigChangeKind.Remove or ConfigChangeKind.Promote)
            && !MemberUrls.AreValid(change.Member.PeerURLs)
        )
            return new(change.RequestId, StoreError.MemberBadUrls, null);
        var answer = new Proposal(null);
        var posted = inbox.Post(replica =>
        {
            // A question repeated by its asker waits for the outcome of the first.
            if (!answers.TryAdd(change.RequestId, answer))
                answer.TrySetResult(new(change.RequestId, StoreError.TooManyRequests, null));
            else
                replica.ChangeMembership(kind, change);
        });
        return posted
            ? await answer.Task.WaitAsync(cancellationToken)
            : new(change.RequestId, StoreError.Stopped, null);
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
        var encoded = change.ToByteArray();
        var asking = network.AskAsync(
            current.Leader,
            question =>
            {
                question.WriteByte((byte)PeerRpcMethod.ChangeMembership);
                question.WriteByte((byte)kind);
                question.WriteBytes(encoded);
            },
            options.RequestTimeout,
            cancellationToken
        );
        if (await UntilLeaderIsGoneAsync(asking, current) is not { } reader)
        {
            var hasChanged = current.Ended.IsCancellationRequested;
            return new(change.RequestId, hasChanged ? StoreError.TimeoutDueToLeaderFail : StoreError.Timeout, null);
        }
        var error = reader.Name<StoreError>();
        if (error == StoreError.None)
            error = await ReadIndexAsync(cancellationToken);
        return new(change.RequestId, error, null);
    }

    /// <summary>A membership change is not idempotent, and only the old leader knows its outcome. After a planned
    /// transfer that member still responds, so it is given one election timeout.</summary>
    /// <returns>Null without a response.</returns>
    async Task<PayloadReader?> UntilLeaderIsGoneAsync(Task<PayloadReader?> asking, Leadership current)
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
