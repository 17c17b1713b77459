using Store.Node.Clocks;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <summary>
/// The running member, as the layers that serve clients use it. All members are thread-safe, and expected failures are
/// returned as <see cref="StoreError"/>. Events are raised on the replica thread, so handlers must not block.
/// </summary>
public interface INode
{
    /// <summary>The newest published state. Reading it is linearizable after <see cref="ReadIndexAsync"/>.</summary>
    StateView View { get; }

    /// <summary>The consensus status as of the loop's last iteration.</summary>
    RaftStatus Status { get; }

    StateCondition Condition { get; }

    /// <summary>True if there is a leader, or its successor has been in election for less than an election timeout.
    /// Requests that require a leader wait then, so that a planned transfer does not fail them.</summary>
    bool ExpectsLeader { get; }

    /// <summary>The error for a request that has hit corrupt data; retryable if a rebuild is possible.</summary>
    StoreError CorruptReadError { get; }

    /// <summary>Canceled when this member stops applying because of its state, so that its streams end. The token is
    /// replaced afterwards: get it for each stream.</summary>
    CancellationToken Distrusted { get; }

    /// <summary>The current time, as this member would record it for a revision.</summary>
    ClockReading Clock { get; }

    /// <summary>How long the replica thread has been blocked. At most one tick while it is idle or working.</summary>
    TimeSpan Stalled { get; }

    /// <summary>The replica thread has been blocked for so long that every request has timed out.</summary>
    bool IsStuck { get; }

    LogTimings Timings { get; }

    /// <summary>The last interval in which this process had no CPU.</summary>
    TimeInterval LastPause { get; }

    event Action<StateView>? Published;

    /// <summary>Raised before the view that contains the token's entry is published.</summary>
    event Action<GrantedToken>? TokenGranted;

    /// <summary>Proposes the command and completes when this member has applied it. A proposal cannot be withdrawn, so
    /// there is no cancellation token; the request timeout bounds the wait.</summary>
    /// <param name="timings">Written until the returned task completes.</param>
    Task<Reply> ProposeAsync(Command command, IProposalTimings? timings = null);

    /// <summary>Completes with None when <see cref="View"/> contains every write acknowledged before the call.
    /// Concurrent reads share a round.</summary>
    ValueTask<StoreError> ReadIndexAsync(CancellationToken cancellationToken);

    /// <summary>Has the leader check and propose the change, and completes when <see cref="View"/> shows it.</summary>
    Task<Reply> ChangeMembershipAsync(ConfigChangeKind kind, MemberChange change, CancellationToken cancellationToken);

    /// <summary>Returns NotLeader on any member but the leader, as etcd does.</summary>
    Task<StoreError> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken);

    /// <summary>Extends the lease at the leader. Retried if the leader changes.</summary>
    Task<LeaseRenewal> RenewLeaseAsync(LeaseId id, CancellationToken cancellationToken);

    /// <summary>Queries the leader for the remaining time. Retried if the leader changes.</summary>
    Task<LeaseRemaining> LeaseTimeToLiveAsync(LeaseId id, CancellationToken cancellationToken);

    /// <summary>Runs the query on the replica thread, which owns the lease table. It must be short.</summary>
    Task<T> ReadLeasesAsync<T>(Func<LeaseReader, T> query);

    /// <summary>Whether the rows of compacted revisions are still being deleted.</summary>
    Task<bool> IsCompactingAsync();
}

/// <summary>The local lease table. Valid only within <see cref="INode.ReadLeasesAsync"/>.</summary>
public readonly struct LeaseReader(Replica replica)
{
    /// <summary>The view of the same applied index as the leases.</summary>
    public StateView View => replica.State.View;

    public LeaseInfo? Find(LeaseId id) => replica.State.FindLease(id);

    public LeaseRemaining TimeToLive(LeaseId id) => replica.TimeToLive(id);
}
