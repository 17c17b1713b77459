using Google.Protobuf;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.Auth;
using Store.State.Commands;
using Store.State.Views;

namespace Store.State.Replicas;

/// <summary>
/// The work that the host must perform for the replica. The individual actions can run concurrently and in any order,
/// except that <see cref="Persist"/> requests must be written in sequence order.
/// </summary>
public sealed record Effects
{
    public PersistRequest? Persist { get; init; }
    public IReadOnlyList<Message> Send { get; init; } = [];
    public IReadOnlyList<Reply> Replies { get; init; } = [];
    public IReadOnlyList<ReadReply> Reads { get; init; } = [];

    /// <summary>The tokens that the client-facing server must register before the replies are sent.</summary>
    public IReadOnlyList<GrantedToken> Tokens { get; init; } = [];

    /// <summary>
    /// The responses to all applied lease grants and revocations, regardless of which member proposed them. Used for
    /// metrics.
    /// </summary>
    public IReadOnlyList<IMessage> Leases { get; init; } = [];
    public IReadOnlyList<NodeId> SnapshotsNeeded { get; init; } = [];

    /// <summary>The reads from the WAL that the host must complete with <see cref="Replica.ReportLogRead"/>.</summary>
    public IReadOnlyList<LogRead> LogReads { get; init; } = [];

    /// <summary>
    /// The received snapshot from which the host must restore the storage engine. No entries are applied until the host
    /// calls <see cref="Replica.Restored"/>.
    /// </summary>
    public SnapshotMetadata? Restore { get; init; }

    /// <summary>The newly published view, if any. The host must notify watchers of it.</summary>
    public StateView? Published { get; init; }

    /// <summary>The index up to which the WAL can be compacted.</summary>
    public LogIndex? CompactLog { get; init; }

    /// <summary>
    /// Whether the host must flush the storage engine and then call <see cref="Replica.EngineFlushed"/>. No further
    /// flush is requested until the host has made that call.
    /// </summary>
    public bool FlushEngine { get; init; }

    /// <summary>
    /// Whether the member must shut down because it was removed from the cluster and its grace period has elapsed. This
    /// is reported only once.
    /// </summary>
    public bool Removed { get; init; }
}

public readonly record struct Reply(ulong RequestId, StoreError Error, ApplyResult? Result);

public readonly record struct ReadReply(ulong ReadId, StoreError Error);

/// <summary>The result of a lease renewal.</summary>
/// <param name="IsPending">
/// Whether the result depends on an entry that has not been applied yet. That entry either revokes the expired lease or
/// resets the lease's checkpointed TTL. The caller must retry after the next view is published, so that it never
/// reports "renewed" or "not found" prematurely. A revocation can wait for a long time, so the error is then Timeout.
/// </param>
public readonly record struct LeaseRenewal(StoreError Error, long TtlSeconds, bool IsPending = false);

/// <summary>The result of a lease TTL query.</summary>
/// <param name="RemainingSeconds">The remaining TTL, rounded down to whole seconds.</param>
public readonly record struct LeaseRemaining(StoreError Error, long GrantedSeconds, long RemainingSeconds);
