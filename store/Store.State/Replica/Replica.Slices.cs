using Store.Raft;

namespace Store.State;

/// <content>
/// Drives the sliced command (see <see cref="SliceRunner"/>), and proposes the commands that found their keys locked
/// again when it has finished. A locked command has no effect, so proposing it again cannot apply it twice.
/// </content>
public sealed partial class Replica
{
    /// <summary>The requests that wait for the sliced command to release their keys, oldest first.</summary>
    readonly List<ulong> locked = [];

    /// <summary>
    /// The requests that stay pending although their entries have been applied, and so must never be proposed again.
    /// There can be several, because a request whose response was lost to a snapshot waits until it times out.
    /// </summary>
    readonly HashSet<ulong> sliced = [];

    /// <summary>The index of the slice that this leader has in flight.</summary>
    LogIndex slicingUntil;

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

    void RetryLocked()
    {
        if (locked.Count == 0 || state.IsSlicing)
            return;
        ProposeAgain(locked.FindAll(pending.Contains));
        locked.Clear();
    }
}
