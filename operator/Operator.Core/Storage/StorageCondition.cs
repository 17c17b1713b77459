using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>
/// Computes the StorageHealthy condition. It is True if every responding member accepts writes and no member has lost
/// its disk, and Unknown if no member responds.
/// </summary>
static class StorageCondition
{
    /// <summary>Returns advice for an exceeded quota. It lists the option that deletes no data first.</summary>
    static string QuotaAdvice(ClusterView view, MemberName full)
    {
        var quota = Math.Max(view.Reports[full].QuotaBytes, 1 << 20) * 2 >> 20;
        var volumeSize = (long)view.Spec.Storage.Size.ToResourceQuantity().ToDecimal() >> 20;
        var storage = volumeSize < 2 * quota ? $",\"storage\":{{\"size\":\"{2 * quota}Mi\"}}" : "";
        return $"To increase the quota, run kubectl patch storecluster {view.Name} -n {view.Namespace} --type merge -p"
            + $" '{{\"spec\":{{\"server\":{{\"quota\":\"{quota}Mi\"}}{storage}}}}}'. Writes resume after a rolling"
            + $" update. Alternatively, delete keys and run a compaction";
    }

    /// <summary>
    /// Returns advice for PVCs that are marked for deletion. Such a deletion cannot be undone. If the cluster has fewer
    /// than three members, no member can be replaced, because the remaining members would not form a quorum.
    /// </summary>
    static string DeletedClaimAdvice(Diagnosis diagnosis) =>
        $"The operator does not stop the affected pods. First preserve the data: kubectl patch pv"
        + $" {VolumesOf(diagnosis)} -p '{{\"spec\":{{\"persistentVolumeReclaimPolicy\":\"Retain\"}}}}'."
        + (
            diagnosis.Members.Count(member => !member.Learner) < 3
                ? " Then set spec.replicas to 3 and wait until 3 members are ready; until then, the data is not safely"
                    + " replicated."
                : ""
        )
        + " Then delete the affected pods one at a time, and only while all other members are ready; the operator"
        + " replaces each member";

    /// <summary>
    /// Returns the volume names of the affected PVCs. Only bound PVCs are included, because the volume name of an
    /// unbound PVC is untrusted user input.
    /// </summary>
    static string VolumesOf(Diagnosis diagnosis) =>
        string.Join(
            ' ',
            diagnosis
                .Members.Where(member => ClaimState.StopBlocker(member) is not null)
                .Select(member => member.Claim!)
                .Where(claim => claim.Status?.Phase == "Bound")
                .Select(claim => claim.Spec.VolumeName)
        );

    public static ConditionValue Evaluate(Diagnosis diagnosis)
    {
        // Data that can still be saved takes precedence over data that is already lost.
        if (
            diagnosis.Members.Select(ClaimState.StopBlocker).FirstOrDefault(blocker => blocker is not null) is
            { } deleted
        )
            return ConditionValue.False(Reason.VolumeDeleting, $"{deleted}. {DeletedClaimAdvice(diagnosis)}");
        if (
            diagnosis.Members.FirstOrDefault(member =>
                member.Health.Reason.IsAnyOf(Reason.DiskLost, Reason.DiskDamaged)
            ) is
            { } lost
        )
            return ConditionValue.False(lost.Health.Reason, lost.Health.Message);
        if (FirstReporter(diagnosis, Reason.Corrupt) is not null)
            return ConditionValue.False(Reason.Corrupt, Corrupt(diagnosis));
        if (FirstReporter(diagnosis, Reason.NoSpace) is { } full)
            return ConditionValue.False(
                Reason.NoSpace,
                IsWithinQuota(diagnosis.View.Reports[full])
                    ? "a volume is full, so writes are rejected. Increase spec.storage.size, or delete keys and run a"
                        + " compaction. The alarm then clears automatically"
                    : $"the storage quota is exhausted{Used(diagnosis, full)}, so writes are rejected."
                        + $" {QuotaAdvice(diagnosis.View, full)}"
            );
        if (diagnosis.Members.FirstOrDefault(member => member.Report is { MemoryFull: true }) is { } outOfMemory)
            return ConditionValue.False(
                Reason.MemoryFull,
                $"keys, revisions and leases have reached the state limit on {outOfMemory.Name}, so writes that need"
                    + " more memory are rejected. Increase spec.resources.limits.memory"
                    + (outOfMemory.Report!.NeededMemory is > 0 and var needed ? $" to at least {needed >> 20}Mi" : "")
                    + ", or delete keys and run a compaction"
            );
        return diagnosis.View.Reports.Count == 0
            ? ConditionValue.Unknown(Reason.NotObserved, "no member responds")
            : ConditionValue.True(Reason.Healthy, "no member has an alarm");
    }

    /// <summary>
    /// Describes a CORRUPT alarm. Every member reports the alarms of the whole cluster, so the reporting member is not
    /// necessarily the corrupt one.
    /// </summary>
    static string Corrupt(Diagnosis diagnosis)
    {
        var alarms = diagnosis
            .View.Reports.Values.SelectMany(report => report.Alarms)
            .Where(alarm => alarm.Kind == Reason.Corrupt)
            .ToHashSet();
        bool BelongsTo(Alarm alarm, MemberHealth member) =>
            (member.Listed?.Id ?? member.Report?.MemberId) == alarm.MemberId;
        if (alarms.All(alarm => diagnosis.Members.Any(member => BelongsTo(alarm, member))))
        {
            var differing = diagnosis.Members.Where(member => alarms.Any(alarm => BelongsTo(alarm, member)));
            return $"the data of {string.Join(" and ", differing.Select(member => member.Name))} is corrupt or differs"
                + $" from that of the other members. It is resynced from a healthy member automatically. If no member"
                + $" is healthy, restore a backup with a StoreRestore";
        }

        // An alarm without a member ID blocks writes on all members. A migration also raises such an alarm to fence the
        // source cluster at the switchover.
        return "all members reject writes because of a CORRUPT alarm. If this cluster was migrated to another one"
            + " (spec.shadow or 'store migrate'), this is expected and clients should use the new cluster."
            + " Otherwise, no majority of members has the same data: recover the members that do not respond, and run"
            + " 'etcdctl alarm disarm'. If the alarm returns, restore a backup with a StoreRestore";
    }

    /// <summary>
    /// Returns whether at least one eighth of the quota is free. An alarm that was caused by the quota clears at that
    /// threshold, so any remaining NOSPACE alarm must be caused by a full disk.
    /// </summary>
    static bool IsWithinQuota(MemberReport report) => report.DbInUseBytes < report.QuotaBytes / 8 * 7;

    static string Used(Diagnosis diagnosis, MemberName member) =>
        diagnosis.View.Reports[member] is { QuotaBytes: > 0 } report
            ? $" ({report.DbInUseBytes / 1e6:0} of {report.QuotaBytes / 1e6:0} MB)"
            : "";

    static MemberName? FirstReporter(Diagnosis diagnosis, Reason kind) =>
        diagnosis
            .View.Reports.OrderBy(pair => pair.Key.Number)
            .Where(pair => pair.Value.Alarms.Any(alarm => alarm.Kind == kind))
            .Select(pair => (MemberName?)pair.Key)
            .FirstOrDefault();
}
