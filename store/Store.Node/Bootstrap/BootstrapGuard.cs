using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Messages;

namespace Store.Node.Bootstrap;

/// <summary>
/// Buffers the messages that a newly bootstrapped member receives, until each sender confirms that the member was not
/// bootstrapped before. This prevents data loss in the following scenario:
/// <list type="number">
/// <item>Members 1 and 2 acknowledge a write while member 3 is down. Then all members stop, and member 2 loses its
/// disk.</item>
/// <item>All members start together. Member 2 starts fastest because it has no data to load. It queries the other
/// members before they are listening, gets no response, and bootstraps again.</item>
/// <item>Member 3 starts an election. If member 2 received the vote request, it would vote for member 3, and the write
/// would be lost.</item>
/// </list>
/// A restored member is guarded too. A peer that knows its client URLs belongs to an earlier restore with the same IDs,
/// and would overwrite the restored data with its longer log.
/// The guard is disabled once a leader is known. By then, the guard has already queried the leader, and all members
/// will learn about the current incarnation of this member.
/// </summary>
sealed class BootstrapGuard(
    NodeOptions options,
    bool isRestored,
    PeerNetwork network,
    ReplicaLoop loop,
    Action<Exception> failed,
    CancellationToken stopping
)
{
    /// <summary>
    /// The maximum number of messages buffered per peer until it responds. Raft recovers from dropped messages.
    /// </summary>
    const int MaxBufferedMessages = 100;

    /// <summary>
    /// The time after which a peer's messages are delivered even though the peer has not responded to the query. A peer
    /// that sends messages can normally respond. The timeout lets a new cluster bootstrap when this member cannot reach
    /// the peer, for example because the peer's name does not resolve yet.
    /// </summary>
    static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(3);

    readonly Lock gate = new();

    /// <summary>
    /// The buffered messages of each peer that is being queried. The value is <c>null</c> once the peer has responded.
    /// </summary>
    readonly Dictionary<NodeId, List<Message>?> buffered = [];
    volatile bool isDisabled;

    public void Disable() => isDisabled = true;

    /// <summary>Delivers or buffers a batch of messages.</summary>
    /// <param name="messages">The messages, which must all be from the same peer.</param>
    public void Receive(IReadOnlyList<Message> messages)
    {
        if (isDisabled || !TryBuffer(messages[0].From, messages))
            loop.Receive(messages);
    }

    /// <summary>
    /// Buffers or drops the messages of an unconfirmed peer. Returns <c>false</c> if the messages can be delivered.
    /// </summary>
    bool TryBuffer(NodeId peer, IReadOnlyList<Message> messages)
    {
        lock (gate)
        {
            if (!buffered.TryGetValue(peer, out var waiting))
            {
                // Drop messages from a member ID that has no URL, because an unknown sender may have invented the ID.
                if (network.UrlOf(peer, attempt: 0) is null)
                    return true;
                buffered.Add(peer, waiting = []);
                _ = Task.Run(() => ConfirmWithPeerAsync(peer), CancellationToken.None);
            }
            if (waiting is { Count: < MaxBufferedMessages })
                waiting.AddRange(messages);
            return waiting is not null;
        }
    }

    async Task ConfirmWithPeerAsync(NodeId peer)
    {
        try
        {
            var attempt = 0;
            var since = network.Time.GetTimestamp();
            while (
                !isDisabled && network.Time.GetElapsedTime(since) < PollTimeout && !await TryConfirmAsync(peer, attempt)
            )
                await Task.Delay(PeerDialer.RedialBackoff.Delay(attempt++), network.Time, stopping);
            Release(peer);
        }
        catch (Exception e)
        {
            failed(e);
        }
    }

    /// <summary>Queries a peer for its member list and returns whether it responded conclusively.</summary>
    /// <exception cref="BootException">The peer reports that this member was bootstrapped before.</exception>
    async Task<bool> TryConfirmAsync(NodeId peer, int attempt)
    {
        if (
            network.UrlOf(peer, attempt) is not { } url
            || await PeerMemberList.FetchAsync(network.Tls, url, linearizable: false, stopping)
                is not { List: { } response }
            || response.ClusterId != network.ClusterId
        )
            return false;
        // If the peer does not list this member, it may not have replayed its log yet, so the response is inconclusive.
        if (response.Members.FirstOrDefault(member => member.Id == network.Self) is not { } self)
            return false;
        // Published client URLs indicate an earlier bootstrap only until a leader is elected, because this member then
        // publishes its own client URLs.
        if (await loop.QueryAsync(replica => replica.LeaderChanges > 0))
            return true;
        if (isRestored)
            RestoredMembership.RequireFirstStart(options, self, url);
        else
            ClusterJoin.RequireNew(options, self);
        return true;
    }

    void Release(NodeId peer)
    {
        List<Message>? waiting;
        lock (gate)
        {
            waiting = buffered[peer];
            buffered[peer] = null;
        }
        if (waiting is { Count: > 0 })
            loop.Receive(waiting);
    }
}
