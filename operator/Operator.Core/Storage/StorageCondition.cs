using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>True when every member that answers can write, and none has lost its disk; Unknown when nobody
/// answers.</summary>
static class StorageCondition
{
    /// <summary>The first way loses nothing.</summary>
    static string MakeRoom(ClusterView view, MemberName full)
    {
        var quota = Math.Max(view.Reports[full].QuotaBytes, 1 << 20) * 2 >> 20;
        var held = (long)view.Spec.Storage.Size.ToResourceQuantity().ToDecimal() >> 20;
        var storage = held < 2 * quota ? $",\"storage\":{{\"size\":\"{2 * quota}Mi\"}}" : "";
        return $"Raise it: kubectl patch storecluster {view.Name} -n {view.Namespace} --type merge -p"
            + $" '{{\"spec\":{{\"server\":{{\"quota\":\"{quota}Mi\"}}{storage}}}}}'. Members restart one by one, and"
            + " then writes go on. Or delete keys and compact";
    }

    /// <summary>Nothing takes the deletion of a claim back. Of fewer than three members none can be replaced: those who
    /// stay are no quorum, or nobody.</summary>
    static string KeepData(Diagnosis diagnosis) =>
        $"The operator stops no such pod. Keep the data first: kubectl patch pv {VolumesOf(diagnosis)}"
        + " -p '{\"spec\":{\"persistentVolumeReclaimPolicy\":\"Retain\"}}'."
        + (
            diagnosis.Members.Count(member => !member.Learner) < 3
                ? " Then set spec.replicas to 3, and wait until 3 members serve: before that, nobody else has the data."
                : ""
        )
        + " Then delete these pods one by one, and only while all others serve: a new member takes the place of"
        + " each";

    /// <summary>Of claims that are bound. Before, anybody may have written any text there.</summary>
    static string VolumesOf(Diagnosis diagnosis) =>
        string.Join(
            ' ',
            diagnosis
                .Members.Where(member => ClaimState.LostWithPod(member) is not null)
                .Select(member => member.Claim!)
                .Where(claim => claim.Status?.Phase == "Bound")
                .Select(claim => claim.Spec.VolumeName)
        );

    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (
            diagnosis.Members.FirstOrDefault(member =>
                member.Health.Reason.IsAnyOf(Reason.DiskLost, Reason.DiskDamaged)
            ) is
            { } lost
        )
            return ConditionValue.False(lost.Health.Reason, lost.Health.Message);
        if (diagnosis.Members.Select(ClaimState.LostWithPod).FirstOrDefault(why => why is not null) is { } deleted)
            return ConditionValue.False(Reason.VolumeDeleting, $"{deleted}. {KeepData(diagnosis)}");
        if (Raised(diagnosis, Reason.Corrupt) is not null)
            return ConditionValue.False(Reason.Corrupt, Corrupt(diagnosis));
        if (Raised(diagnosis, Reason.NoSpace) is { } full)
            return ConditionValue.False(
                Reason.NoSpace,
                IsWithinQuota(diagnosis.View.Reports[full])
                    ? "a volume is full, so writes are rejected. Raise spec.storage.size, or delete keys and compact."
                        + " The alarm then clears automatically"
                    : $"the quota is used up{Used(diagnosis, full)}, so writes are refused."
                        + $" {MakeRoom(diagnosis.View, full)}"
            );
        if (diagnosis.Members.FirstOrDefault(member => member.Report is { MemoryFull: true }) is { } crowded)
            return ConditionValue.False(
                Reason.MemoryFull,
                $"keys, revisions and leases fill the memory of {crowded.Name}, so writes that add to them are"
                    + " rejected. Raise spec.resources.limits.memory, or delete keys and compact"
            );
        return diagnosis.View.Reports.Count == 0
            ? ConditionValue.Unknown(Reason.NotObserved, "no member answers")
            : ConditionValue.True(Reason.Healthy, "no member has an alarm");
    }

    /// <summary>Every member tells of the alarms of all, so the one that tells need not be the one that
    /// differs.</summary>
    static string Corrupt(Diagnosis diagnosis)
    {
        var alarms = diagnosis
            .View.Reports.Values.SelectMany(report => report.Alarms)
            .Where(alarm => alarm.Kind == Reason.Corrupt)
            .ToHashSet();
        bool IsOf(Alarm alarm, MemberHealth member) => (member.Listed?.Id ?? member.Report?.MemberId) == alarm.MemberId;
        if (alarms.All(alarm => diagnosis.Members.Any(member => IsOf(alarm, member))))
        {
            var differing = diagnosis.Members.Where(member => alarms.Any(alarm => IsOf(alarm, member)));
            return $"the data of {string.Join(" and ", differing.Select(member => member.Name))} is corrupt or differs"
                + " from the other members'. It is rebuilt from a healthy member automatically. If no member is"
                + " healthy, restore a backup with a StoreRestore";
        }

        // Without a member's id it stops everybody. That is also how a copy of this cluster takes its place.
        return "a CORRUPT alarm has all members refuse writes. Has another cluster taken this one's place"
            + " (spec.bootstrap.etcd, store migrate)? Then that is meant, and clients belong there. Otherwise no"
            + " majority has the same data: bring back members that do not answer, and run etcdctl alarm disarm. If"
            + " the alarm comes back, go back to a backup with a StoreRestore";
    }

    /// <summary>An alarm of the quota clears once an eighth of it is free, so the cause must be the disk.</summary>
    static bool IsWithinQuota(MemberReport report) => report.DbInUseBytes < report.QuotaBytes / 8 * 7;

    static string Used(Diagnosis diagnosis, MemberName member) =>
        diagnosis.View.Reports[member] is { QuotaBytes: > 0 } report
            ? $" ({report.DbInUseBytes / 1e6:0} of {report.QuotaBytes / 1e6:0} MB)"
            : "";

    static MemberName? Raised(Diagnosis diagnosis, Reason kind) =>
        diagnosis
            .View.Reports.OrderBy(pair => pair.Key.Number)
            .Where(pair => pair.Value.Alarms.Any(alarm => alarm.Kind == kind))
            .Select(pair => (MemberName?)pair.Key)
            .FirstOrDefault();
}
