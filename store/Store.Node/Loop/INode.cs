using Store.Node.Clocks;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Membership;
using Store.State;
using Store.State.Auth;
using Store.State.Leases;
using Store.State.Replicas;
using Store.State.Time;
using Store.State.Views;

namespace Store.Node.Loop;

/// <summary>
/// Exposes the running member to the layers that serve clients. All methods and properties are thread-safe, and
/// expected failures are returned as <see cref="StoreError"/>. Events are raised on the replica thread, so handlers
/// must not block.
/// </summary>
public interface INode
{
    /// <summary>The latest published state. Reading it after <see cref="ReadIndexAsync"/> is linearizable.</summary>
    StateView View { get; }

    /// <summary>The consensus status as of the loop's last iteration.</summary>
    RaftStatus Status { get; }

    StateCondition Condition { get; }

    /// <summary>
    /// Whether the state must not be served yet, because it may be older than one that was served before, or awaits a
    /// <see cref="State.Links.RevisionJump"/>.
    /// </summary>
    bool IsReplaying { get; }

    /// <summary>
    /// Whether a leader exists or is expected shortly. A leader is expected for up to one election timeout after an
    /// election to replace the previous leader starts. Requests that require a leader wait during such an election, so
    /// that they do not fail during a planned leadership transfer.
    /// </summary>
    bool ExpectsLeader { get; }

    /// <summary>
    /// The error to return for a request that encountered corrupt data. It is retryable if a rebuild is possible.
    /// </summary>
    StoreError CorruptReadError { get; }

    /// <summary>
    /// A token that is canceled when this member stops applying entries because its state is corrupt. Client streams
    /// use the token to close. A new token is created after each cancellation, so read this property again for each
    /// stream.
    /// </summary>
    CancellationToken StateInvalidated { get; }

    /// <summary>The current time, read from the clock that this member uses to timestamp revisions.</summary>
    ClockReading Clock { get; }

    /// <summary>
    /// The time for which the replica thread has been blocked. It is at most one tick while the thread is idle or
    /// making progress.
    /// </summary>
    TimeSpan Stalled { get; }

    /// <summary>Whether the replica thread has been blocked for so long that every request has timed out.</summary>
    bool IsStuck { get; }

    LogTimings Timings { get; }

    /// <summary>Returns the longest interval after a timestamp in which this process received no CPU time.</summary>
    TimeInterval LongestPauseSince(long timestamp);

    event Action<StateView>? Published;

    /// <summary>
    /// Raised when a log entry that grants a simple authentication token is applied, before the resulting view is
    /// published.
    /// </summary>
    event Action<GrantedToken>? TokenGranted;

    /// <summary>
    /// Proposes a command and completes when this member has applied it. There is no cancellation token because a
    /// proposal cannot be withdrawn. The request timeout bounds the wait.
    /// </summary>
    /// <param name="timings">Receives the stage timestamps until the returned task completes.</param>
    Task<Reply> ProposeAsync(Command command, IProposalTimings? timings = null);

    /// <summary>
    /// Completes with <see cref="StoreError.None"/> when <see cref="View"/> contains every write that was acknowledged
    /// before the call. Concurrent reads share one ReadIndex round.
    /// </summary>
    ValueTask<StoreError> ReadIndexAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Returns the latest view as soon as it is not locked for the caller (see <see cref="StateView.Incomplete"/>).
    /// Returns <c>null</c> if the slices make no progress for the request timeout, for example without a quorum.
    /// </summary>
    ValueTask<StateView?> UnlockedViewAsync(Func<StateView, bool> isLocked, CancellationToken cancellationToken);

    /// <summary>
    /// Sends a membership change to the leader, which validates and proposes it. Completes when <see cref="View"/>
    /// reflects the change.
    /// </summary>
    Task<Reply> ChangeMembershipAsync(ConfigChangeKind kind, MemberChange change, CancellationToken cancellationToken);

    /// <summary>
    /// Transfers leadership to <paramref name="target"/>. As in etcd, returns <see cref="StoreError.NotLeader"/> if
    /// this member is not the leader.
    /// </summary>
    Task<StoreError> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken);

    /// <summary>Renews a lease on the leader. The request is retried if the leader changes.</summary>
    Task<LeaseRenewal> RenewLeaseAsync(LeaseId id, CancellationToken cancellationToken);

    /// <summary>
    /// Queries the leader for the remaining TTL of a lease. The request is retried if the leader changes.
    /// </summary>
    Task<LeaseRemaining> LeaseTimeToLiveAsync(LeaseId id, CancellationToken cancellationToken);

    /// <summary>
    /// Runs a query on the replica thread, which owns the lease table. The query must return quickly.
    /// </summary>
    Task<T> ReadLeasesAsync<T>(Func<LeaseReader, T> query);

    /// <summary>Returns whether the rows of compacted revisions are still being deleted.</summary>
    Task<bool> IsCompactingAsync();
}

/// <summary>
/// Provides read access to the local lease table. It is valid only within <see cref="INode.ReadLeasesAsync"/>.
/// </summary>
public readonly struct LeaseReader(Replica replica)
{
    /// <summary>The view at the same applied index as the lease table.</summary>
    public StateView View => replica.State.View;

    public LeaseInfo? Find(LeaseId id) => replica.State.FindLease(id);

    public IReadOnlyCollection<LeaseId> OwnedBy(uint tenant) => replica.State.LeasesOf(tenant);

    public LeaseRemaining TimeToLive(LeaseId id) => replica.TimeToLive(id);
}
