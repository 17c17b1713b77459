using Store.Raft;
using Store.State.Commands;

namespace Store.State.Replicas;

/// <content>
/// Drives the sliced command (see <see cref="SliceRunner"/>), and proposes the commands that found their keys locked
/// again when it has finished. A locked command has no effect, so proposing it again cannot apply it twice.
/// </content>
public sealed partial class Replica
{
    /// <summary>
    /// The number of ticks for which a member delays its next large command after one of its own has finished. The
    /// requests that other members repeat need a round trip, and would otherwise always find their keys locked again.
    /// </summary>
    const int YieldTicks = 2;

    /// <summary>The requests that wait for the sliced command to release their keys, oldest first.</summary>
    readonly List<ulong> locked = [];

    /// <summary>
    /// The requests that stay pending although their entries have been applied, and so must never be proposed again.
    /// There can be several, because a request whose response was lost to a snapshot waits until it times out.
    /// </summary>
    readonly HashSet<ulong> sliced = [];

    /// <summary>The index of the slice that this leader has in flight.</summary>
    LogIndex slicingUntil;

    /// <summary>The tick until which this member's large commands stay in <see cref="locked"/>.</summary>
    long yieldUntil;

    /// <summary>The last applied index at the previous tick.</summary>
    LogIndex appliedAtTick;

    /// <summary>
    /// Proposes the next slice after the previous one has been applied, so that a client write waits behind at most
    /// one.
    /// </summary>
    void ProposeSlice()
    {
        if (state.IsSlicing && state.Applied >= slicingUntil && ProposeAsLeader(new() { NextSlice = new() }))
            slicingUntil = raft.LastIndex;
    }

    /// <summary>Returns whether the request of an applied entry has no result yet.</summary>
    bool KeepsWaiting(ApplyResult result)
    {
        var id = result.RequestId;
        if (sliced.Contains(id))
            yieldUntil = now + YieldTicks;
        if (result.Error is not (StoreError.KeysLocked or StoreError.SlicesRemain) || !pending.Contains(id))
            return false;
        orphaned.Remove(id);
        undecidable.Remove(id);
        if (result.Error == StoreError.KeysLocked)
        {
            locked.Add(id);
            return true;
        }
        if (sliced.Add(id))
            sliced.RemoveWhere(earlier => !pending.Contains(earlier));
        pending.Extend(id, now);
        return true;
    }

    /// <summary>Queues a new large command behind the locked requests, which it could otherwise overtake.</summary>
    bool TryQueueBehindLocked(ulong requestId)
    {
        if (locked.Count == 0 || state.IsSlicing || !MayBeSliced(requestId))
            return false;
        locked.Add(requestId);
        return true;
    }

    /// <summary>A locked request does not time out while the slices make progress.</summary>
    void LockedTick()
    {
        locked.RemoveAll(id => !pending.Contains(id));
        if (state.Applied > appliedAtTick)
            locked.ForEach(id => pending.Extend(id, now));
        appliedAtTick = state.Applied;
        RetryLocked();
    }

    void RetryLocked()
    {
        if (locked.Count == 0 || state.IsSlicing)
            return;
        var delayed = locked.Where(pending.Contains).ToLookup(id => now < yieldUntil && MayBeSliced(id));
        locked.Clear();
        locked.AddRange(delayed[true]);
        if (delayed.Contains(false))
            ProposeAgain([.. delayed[false]]);
    }

    bool MayBeSliced(ulong requestId) => LoggedCommand.TryRead(pending.CommandOf(requestId)) is { SliceKeys: > 0 };
}
