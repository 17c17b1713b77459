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
    /// <summary>The requests that wait for their turn in the <see cref="SliceQueue"/>, oldest first.</summary>
    readonly List<(ulong RequestId, ulong Ticket)> locked = [];

    /// <summary>
    /// The requests that stay pending although their entries have been applied, and so must never be proposed again.
    /// There can be several, because a request whose response was lost to a snapshot waits until it times out.
    /// </summary>
    readonly HashSet<ulong> sliced = [];

    /// <summary>The last applied index at the previous tick.</summary>
    LogIndex appliedAtTick;

    public IEnumerable<ulong> RequestIds => locked.Select(each => each.RequestId).Concat(sliced);

    /// <summary>Returns whether the request of an applied entry has no result yet, and holds it if so.</summary>
    public bool KeepsWaiting(ApplyResult result)
    {
        var id = result.RequestId;
        if (result.Error is not (StoreError.KeysLocked or StoreError.SlicesRemain) || !pending.Contains(id))
            return false;
        if (result.Error == StoreError.KeysLocked)
        {
            locked.Add((id, result.Ticket));
            return true;
        }
        if (sliced.Add(id))
            sliced.RemoveWhere(earlier => !pending.Contains(earlier));
        pending.Extend(id, clock.Now);
        return true;
    }

    /// <summary>Extends the timeouts of the locked requests as long as the slices make progress.</summary>
    public void Tick()
    {
        locked.RemoveAll(each => !pending.Contains(each.RequestId));
        if (state.Applied > appliedAtTick)
        {
            foreach (var (id, _) in locked)
                pending.Extend(id, clock.Now);
        }
        appliedAtTick = state.Applied;
    }

    /// <summary>
    /// Removes and returns the requests that can be proposed again, or returns <c>null</c> if there are none.
    /// </summary>
    public List<ulong>? TakeUnlocked()
    {
        if (locked.Count == 0 || !locked.Exists(IsDue))
            return null;
        var due = locked.Where(IsDue).Select(each => each.RequestId).Where(pending.Contains).ToList();
        locked.RemoveAll(IsDue);
        return due;
    }

    bool IsDue((ulong RequestId, ulong Ticket) request) => state.Machine.IsDue(request.Ticket);
}
