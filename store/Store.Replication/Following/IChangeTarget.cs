using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Views;

namespace Store.Replication.Following;

/// <summary>
/// The state that a <see cref="LinkWorker"/> writes to, together with its clock and its randomness. It is a running
/// member, the data directory of a migration, or a simulated member.
/// </summary>
public interface IChangeTarget
{
    /// <summary>
    /// The latest state. It includes every command for which <see cref="ProposeAsync"/> has returned.
    /// </summary>
    StateView View { get; }

    Capacity Capacity { get; }

    /// <summary>A revision that every fork must exceed.</summary>
    long RevisionFloor => 0;

    /// <summary>The maximum size of the batch in one command.</summary>
    int MaxBatchBytes { get; }

    /// <summary>The number of changes above which a revision is applied in slices, or zero if none is.</summary>
    uint SliceKeys { get; }

    /// <summary>
    /// The current time in milliseconds: since the Unix epoch for timestamps, and since an arbitrary origin for
    /// intervals, which a jump of the wall clock must not affect.
    /// </summary>
    (long WallMs, long MonotonicMs) Now { get; }

    /// <summary>Returns a random number other than 0.</summary>
    ulong NewId();

    /// <summary>Returns an epoch with a random ID that starts now.</summary>
    Epoch NewEpoch() => new() { Id = NewId(), PromotedTimeMs = Now.WallMs };

    /// <summary>Completes when <see cref="View"/> has every command that was committed before the call.</summary>
    Task<StoreError> ReadIndexAsync(CancellationToken cancellationToken);

    /// <summary>Applies a command and returns its error. After a timeout, the command may still be applied.</summary>
    Task<StoreError> ProposeAsync(ReplicationCommand command, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the <see cref="ContentHash"/> of the current keys that were modified after a revision.
    /// </summary>
    Task<ContentDigest> DigestAsync(Tenant? tenant, long after, CancellationToken cancellationToken);

    Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken);
}
