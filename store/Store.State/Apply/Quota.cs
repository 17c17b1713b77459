using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>
/// The quota on live bytes. A write that does not fit is refused and raises NOSPACE, which refuses all
/// other writes that need space until there is room again for the one that was refused; deletions and compaction always
/// work.
/// </summary>
/// <remarks>
/// Why not clear as soon as usage lies below the quota: a put of 1 MiB that is refused with 0.5 MiB left would raise an
/// alarm that is gone with the next command, and nobody would ever see it. The part of the quota to wait for is
/// bounded, or a put larger than the quota would keep the alarm for ever. That one leaves an alarm, too: until the next
/// command, which finds room.
/// </remarks>
sealed class Quota(MvccStore store, LeaseTable leases, ClusterTable cluster)
{
    const int HeadroomShare = 8;

    bool refusedJustNow;

    /// <summary>What the refused write would have needed; zero when the alarm does not stand or was raised by
    /// hand.</summary>
    public long RefusedCost { get; set; }

    /// <summary>Of keys, with what is not compacted yet, and of leases.</summary>
    public long LiveBytes => store.Space.Live + leases.LiveBytes;

    /// <summary>NoSpace when a write that needs so much may not be done.</summary>
    public StoreError Admit(long cost, long quotaBytes)
    {
        if (cost == 0)
            return StoreError.None;
        if (cluster.View.IsDiskFull)
            return StoreError.NoSpace;
        var isFull = cluster.View.IsFull && !Clear(cost, quotaBytes);
        if (!isFull && (quotaBytes == 0 || LiveBytes + cost <= quotaBytes))
            return StoreError.None;
        refusedJustNow = true;
        if (!isFull)
        {
            RefusedCost = cost;
            cluster.Raise(Speaker, AlarmType.Nospace);
        }
        return StoreError.NoSpace;
    }

    /// <summary>After each command: lowers the alarm that <see cref="Admit"/> raised.</summary>
    public void Settle(long quotaBytes)
    {
        if (!refusedJustNow)
            Clear(cost: 0, quotaBytes);
        refusedJustNow = false;
    }

    /// <summary>Lowers the alarm if there is room again, for a write that needs so much, too.</summary>
    bool Clear(long cost, long quotaBytes)
    {
        if (RefusedCost == 0)
            return false;
        var room = quotaBytes - LiveBytes;
        if (quotaBytes != 0 && room < Math.Max(cost, Math.Min(RefusedCost, quotaBytes / HeadroomShare)))
            return false;
        RefusedCost = 0;
        foreach (var alarm in cluster.View.Alarms)
            if (
                alarm.Alarm == AlarmType.Nospace
                && cluster.View.Disks.GetValueOrDefault(new(alarm.MemberID)) != DiskLevel.Full
            )
                cluster.Clear(new(alarm.MemberID), AlarmType.Nospace);
        return true;
    }

    /// <summary>Space runs out on all members at once; the alarm needs one name, and the first member's is the same
    /// everywhere.</summary>
    NodeId Speaker => cluster.View.Members.Keys.FirstOrDefault();
}
