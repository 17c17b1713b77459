using Store.Raft;
using Store.State.Commands;

namespace Store.State.Replicas;

/// <summary>
/// Holds the requests that wait for a sliced command (see <see cref="SliceRunner"/>): the request of that command, and
/// the requests that found their keys locked by it. A locked command has no effect, so proposing it again cannot apply
/// it twice.
/// </summary>
sealed class LockedProposals(PendingProposals pending, TickClock clock, LocalState state)
{
    /// <summary>
    /// The number of ticks for which a member delays its next large command after one of its own has finished. The
    /// requests that other members repeat need a round trip, and would otherwise always find their keys locked again.
    /// </summary>
    public const int YieldTicks = 2;

    /// <summary>The requests that wait for the sliced command to release their keys, oldest first.</summary>
    readonly List<ulong> locked = [];

    /// <summary>
    /// The requests that stay pending although their entries have been applied, and so must never be proposed again.
    /// There can be several, because a request whose response was lost to a snapshot waits until it times out.
    /// </summary>
    readonly HashSet<ulong> sliced = [];

    /// <summary>The tick until which this member's large commands stay in <see cref="locked"/>.</summary>
    long yieldUntil;

    /// <summary>The last applied index at the previous tick.</summary>
    LogIndex appliedAtTick;

    public IEnumerable<ulong> RequestIds => locked.Concat(sliced);

    /// <summary>Returns whether the request of an applied entry has no result yet, and holds it if so.</summary>
    public bool KeepsWaiting(ApplyResult result)
    {
        var id = result.RequestId;
        if (sliced.Contains(id))
            yieldUntil = clock.Now + YieldTicks;
        if (result.Error is not (StoreError.KeysLocked or StoreError.SlicesRemain) || !pending.Contains(id))
            return false;
        if (result.Error == StoreError.KeysLocked)
        {
            locked.Add(id);
            return true;
        }
        if (sliced.Add(id))
            sliced.RemoveWhere(earlier => !pending.Contains(earlier));
        pending.Extend(id, clock.Now);
        return true;
    }

    /// <summary>Queues a new large command behind the locked requests, which it could otherwise overtake.</summary>
    public bool TryQueueBehind(ulong requestId)
    {
        if (locked.Count == 0 || state.Machine.IsSlicing || !MayBeSliced(requestId))
            return false;
        locked.Add(requestId);
        return true;
    }

    /// <summary>Extends the timeouts of the locked requests as long as the slices make progress.</summary>
    public void Tick()
    {
        locked.RemoveAll(id => !pending.Contains(id));
        if (state.Applied > appliedAtTick)
        {
            foreach (var id in locked)
                pending.Extend(id, clock.Now);
        }
        appliedAtTick = state.Applied;
    }

    /// <summary>
    /// Removes and returns the requests that can be proposed again, or returns <c>null</c> if there are none.
    /// </summary>
    public List<ulong>? TakeUnlocked()
    {
        if (locked.Count == 0 || state.Machine.IsSlicing)
            return null;
        var mustYield = locked.Where(pending.Contains).ToLookup(id => clock.Now < yieldUntil && MayBeSliced(id));
        locked.Clear();
        locked.AddRange(mustYield[true]);
        return mustYield.Contains(false) ? [.. mustYield[false]] : null;
    }

    bool MayBeSliced(ulong requestId) => LoggedCommand.TryRead(pending.CommandOf(requestId)) is { SliceKeys: > 0 };
}
