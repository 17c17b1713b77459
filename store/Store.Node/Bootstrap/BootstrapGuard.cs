using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Raft;

namespace Store.Node.Bootstrap;

/// <summary>
/// What peers send to a member that has just begun. A peer is heard once it has said that it does not know this member
/// from an earlier life:
/// <list type="number">
/// <item>1 and 2 have acknowledged a write, 3 was away. All stop, and 2 loses its disk.</item>
/// <item>All start together. 2 has nothing to load: it asks the others before they listen, and begins anew.</item>
/// <item>3 stands for election. If 2 heard of it, it would vote for 3, and the write would be gone.</item>
/// </list>
/// With the first leader this is over: it was asked, and from then on all know this member by its new life.
/// </summary>
sealed class BootstrapGuard(
    NodeOptions options,
    PeerNetwork network,
    ReplicaLoop loop,
    Action<Exception> failed,
    CancellationToken stopping
)
{
    /// <summary>Of one peer, until it has answered. Raft repairs what is lost.</summary>
    const int HeldMax = 100;

    /// <summary>Whoever speaks can answer. Where it cannot be reached, such as by a name that is not known yet, a new
    /// cluster must form all the same.</summary>
    static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(3);

    readonly Lock gate = new();

    /// <summary>What came from peers that are being asked; null for those that have answered.</summary>
    readonly Dictionary<NodeId, List<Message>?> held = [];
    volatile bool isOver;

    public void End() => isOver = true;

    /// <param name="messages">All from one peer.</param>
    public void Receive(IReadOnlyList<Message> messages)
    {
        if (isOver || !Hold(messages[0].From, messages))
            loop.Receive(messages);
    }

    /// <summary>False: the peer may be heard.</summary>
    bool Hold(NodeId peer, IReadOnlyList<Message> messages)
    {
        lock (gate)
        {
            if (!held.TryGetValue(peer, out var waiting))
            {
                // Strangers can make up ids, but have no addresses then.
                if (network.UrlOf(peer, attempt: 0) is null)
                    return true;
                held.Add(peer, waiting = []);
                _ = Task.Run(() => AskAsync(peer), CancellationToken.None);
            }
            if (waiting is { Count: < HeldMax })
                waiting.AddRange(messages);
            return waiting is not null;
        }
    }

    async Task AskAsync(NodeId peer)
    {
        try
        {
            var (attempt, since) = (0, network.Time.GetTimestamp());
            while (
                !isOver && network.Time.GetElapsedTime(since) < PollTimeout && !await HasAnsweredAsync(peer, attempt)
            )
                await Task.Delay(PeerDialer.Redials.Delay(attempt++), network.Time, stopping);
            Release(peer);
        }
        catch (Exception e)
        {
            failed(e);
        }
    }

    /// <exception cref="BootException">The peer knows this member from before.</exception>
    async Task<bool> HasAnsweredAsync(NodeId peer, int attempt)
    {
        if (
            network.UrlOf(peer, attempt) is not { } url
            || await ClusterJoin.TryAskAsync(network.Tls, url, stopping) is not { } answer
            || answer.ClusterId != network.ClusterId
        )
            return false;
        // It may not have read its log yet.
        if (answer.Members.FirstOrDefault(member => member.Id == network.Self) is not { } self)
            return false;
        // This member tells the others its addresses as soon as there is a leader.
        if (!await loop.AskAsync(replica => replica.LeaderChanges > 0))
            ClusterJoin.RequireNew(options, self);
        return true;
    }

    void Release(NodeId peer)
    {
        List<Message>? waiting;
        lock (gate)
        {
            waiting = held[peer];
            held[peer] = null;
        }
        if (waiting is { Count: > 0 })
            loop.Receive(waiting);
    }
}
