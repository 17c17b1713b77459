namespace Operator.Core;

/// <summary>With spec.bootstrap.restore, or after a StoreRestore: True once the cluster has formed from the backup.
/// Null without them.</summary>
static class RestoredCondition
{
    public static ConditionValue? Judge(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Bootstrap?.Restore is null && view.Status.Restoration is null)
            return null;
        if (view.Formed)
            return new ConditionValue("True", Reason.Restored, $"the cluster began with {Wanted(view)}");
        if (diagnosis.InvalidSpec is { } invalid)
            return new ConditionValue("Unknown", Reason.InvalidSpec, invalid);
        if (view.Status.ClusterToken is null && RestoreSource.Of(view) is RestoreSource.Awaited awaited)
            return new ConditionValue("False", awaited.Reason, awaited.Message);
        // A new cluster has nothing to lose: another attempt is another StoreCluster. What to do about one that was
        // there before, its StoreRestore says.
        if (diagnosis.Members.FirstOrDefault(member => member.Health.Reason == Reason.RestoreFailed) is { } failed)
            return new ConditionValue(
                "False",
                Reason.RestoreFailed,
                $"{failed.Health.Message}. It is tried again, and serves nothing until it succeeds"
                    + (
                        view.Status.Restoration is null
                            ? "; to restore something else, delete this StoreCluster and apply it with another"
                                + " spec.bootstrap.restore"
                            : ""
                    )
            );
        // A quota or a full disk, for example: the volumes from before are still there.
        var waits = diagnosis
            .Members.Select(member => member.Health)
            .Where(health =>
                health.State == MemberState.Failed || health.Reason is Reason.Unschedulable or Reason.VolumePending
            )
            .Select(health => $", which waits: {health.Message}")
            .FirstOrDefault();
        return new ConditionValue("False", Reason.Restoring, $"{Wanted(view)} is being restored{waits}");
    }

    static string Wanted(ClusterView view)
    {
        var wanted = view.Status.Restoration is null ? view.Spec.Bootstrap!.Restore! : view.Status.Restore!;
        if (wanted.Snapshot is { } snapshot)
            return $"the snapshot {snapshot.Url?.Split('?')[0] ?? snapshot.Path}";
        var whose = wanted.Backup is { } name ? $"of StoreBackup {name}" : "of the backups";
        return (view.Status.Restore ?? wanted) switch
        {
            { Time: { } time } => $"the last state up to {time} {whose}",
            { Revision: { } revision } => $"revision {revision} {whose}",
            _ => $"the latest state {whose}",
        };
    }
}
