using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.Quotas;

/// <summary>
/// Enforces the storage quota, which applies to live bytes. A write that exceeds the quota is rejected and raises the
/// NOSPACE alarm. The alarm blocks all writes that need space until there is enough room for the rejected write.
/// Deletions and compaction are always allowed.
/// </summary>
/// <remarks>
/// Being below the quota is not enough to clear the alarm. For example, suppose that a 1 MiB put is rejected while 0.5
/// MiB is free. Usage is still below the quota, so the next command would clear the alarm before an administrator could
/// see it.
/// The free space that is required to clear the alarm is capped at a fraction of the quota. Without the cap, a put that
/// is larger than the quota would keep the alarm active forever. Such a put still raises the alarm, and the next
/// command clears the alarm if enough space is free.
/// </remarks>
sealed class Quota(MvccStore store, LeaseTable leases, ClusterTable cluster)
{
    const int HeadroomDivisor = 8;

    bool justRejected;

    /// <summary>
    /// The number of bytes that the rejected write needed, or zero if the alarm is inactive or was raised manually.
    /// </summary>
    public long RejectedCost { get; set; }

    /// <summary>The bytes used by leases and keys, including uncompacted history.</summary>
    public long LiveBytes => store.LiveBytes + leases.LiveBytes;

    /// <summary>
    /// Checks a write of <paramref name="cost"/> bytes against the quota and returns <c>NoSpace</c> if it must be
    /// rejected.
    /// </summary>
    public StoreError Admit(long cost, long quotaBytes)
    {
        if (cost == 0)
            return StoreError.None;
        if (cluster.View.IsDiskFull)
            return StoreError.NoSpace;
        var isFull = cluster.View.IsFull && !TryClearAlarm(cost, quotaBytes);
        if (!isFull && (quotaBytes == 0 || LiveBytes + cost <= quotaBytes))
            return StoreError.None;
        justRejected = true;
        if (!isFull)
        {
            RejectedCost = cost;
            cluster.Raise(AlarmMemberId, AlarmType.Nospace);
        }
        return StoreError.NoSpace;
    }

    /// <summary>
    /// Clears the alarm raised by <see cref="Admit"/> if enough space is free. Called after each command.
    /// </summary>
    public void ClearAlarmIfResolved(long quotaBytes)
    {
        if (!justRejected)
            TryClearAlarm(cost: 0, quotaBytes);
        justRejected = false;
    }

    /// <summary>Forgets the rejected write if a command has cleared the alarm.</summary>
    public void OnAlarmsChanged()
    {
        if (!cluster.View.IsFull)
            RejectedCost = 0;
    }

    /// <summary>
    /// Clears the alarm if there is enough free space for both the rejected write and a write of
    /// <paramref name="cost"/> bytes.
    /// </summary>
    bool TryClearAlarm(long cost, long quotaBytes)
    {
        if (RejectedCost == 0)
            return false;
        var freeBytes = quotaBytes - LiveBytes;
        if (quotaBytes != 0 && freeBytes < Math.Max(cost, Math.Min(RejectedCost, quotaBytes / HeadroomDivisor)))
            return false;
        RejectedCost = 0;
        foreach (var alarm in cluster.View.Alarms)
            if (
                alarm.Alarm == AlarmType.Nospace
                && cluster.View.Disks.GetValueOrDefault(new(alarm.MemberID)) != DiskLevel.Full
            )
                cluster.Clear(new(alarm.MemberID), AlarmType.Nospace);
        return true;
    }

    /// <summary>
    /// The member that the alarm is attributed to. The quota is exceeded on all members at once, but an alarm needs a
    /// single member ID. The first member in the list is used, because every replica then selects the same ID.
    /// </summary>
    NodeId AlarmMemberId => cluster.View.Members.Keys.FirstOrDefault();
}
