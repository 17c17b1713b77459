using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>
/// Retires the current incarnation of the cluster and records the next incarnation, which has no members yet.
/// </summary>
public sealed record BeginInPlaceRestore(RestoreSpec Source, InPlaceRestoreStatus InPlaceRestore)
    : Step.Journal("restoring from a backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            // The UID is suitable as a cluster token, because Kubernetes generates UIDs randomly and never reuses them.
            ClusterToken = InPlaceRestore.Uid,
            Incarnation = (status.Incarnation ?? 1) + 1,
            Restore = Source,
            InPlaceRestore = InPlaceRestore,
            Quiesce = null,
            MemberHighWater = InPlaceRestore.RetiredThrough,
            ClusterId = null,
            BootstrappedAt = null,
            Operation = null,
            Members = null,
            RemovedMembers = RemovedMemberStatus.Add(
                status.RemovedMembers,
                status.Members?.Select(member => member.Name) ?? [],
                RestoreReasons.Restored,
                $"StoreRestore {InPlaceRestore.Name} restored the cluster from a backup",
                now
            ),
            Backup = null,
            SecondBackup = null,
            // The restore reverts the passwords to those in the backup, so they must be set again.
            Auth = status.Auth is { } auth ? auth with { RootSecretVersion = null, AgentLogin = null } : null,
        };
}

/// <summary>Rewrites the journal entries of <see cref="BeginInPlaceRestore"/> after the status was lost.</summary>
public sealed record ResumeInPlaceRestore(RestoreSpec Source, InPlaceRestoreStatus InPlaceRestore)
    : Step.Journal("restoring from a backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Restore = Source,
            InPlaceRestore = InPlaceRestore,
        };
}

/// <summary>Starts an attempt to stop serving clients. See <see cref="QuiesceRules"/>.</summary>
public sealed record BeginQuiesce(QuiesceStatus Quiesce) : Step.Journal("stopping the members for the safety backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Quiesce = Quiesce,
        };
}

/// <summary>Ends that attempt without a restore.</summary>
public sealed record EndQuiesce() : Step.Journal("serving clients again")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Quiesce = null,
        };
}

/// <summary>Records that the volumes of the previous incarnation stay until a user releases them.</summary>
public sealed record RetainRetiredVolumes() : Step.Journal("retaining the volumes from before the StoreRestore")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            InPlaceRestore = status.InPlaceRestore! with { Retired = null },
        };
}

/// <summary>
/// Starts rebuilding the cluster from one member. The other members are removed once that member is serving.
/// </summary>
public sealed record BeginRepair(RepairStatus Repair) : Step.Journal("rebuilding the cluster from one member")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Incarnation = (status.Incarnation ?? 1) + 1,
            Repair = Repair,
            Operation = null,
        };
}

/// <summary>Completes a repair by recording all members except the survivor as removed.</summary>
public sealed record FinishRepair() : Step.Journal("rebuilding the cluster from one member")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now)
    {
        var repair = status.Repair!;
        return status with
        {
            Repair = repair with { CompletedAt = now },
            RemovedMembers = RemovedMemberStatus.Add(
                status.RemovedMembers,
                repair.Lost ?? [],
                Reason.Repaired,
                $"StoreRestore {repair.Name} rebuilt the cluster from {repair.Member}",
                now
            ),
        };
    }
}
