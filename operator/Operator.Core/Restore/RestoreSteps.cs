using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Retires the current epoch of the cluster and records the next epoch, which has no members yet.</summary>
public sealed record BeginRestoration(RestoreSpec Source, RestorationStatus Restoration)
    : Step.Journal("restoring from a backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            // The UID is suitable as a cluster token, because Kubernetes generates UIDs randomly and never reuses them.
            ClusterToken = Restoration.Uid,
            Epoch = (status.Epoch ?? 1) + 1,
            Restore = Source,
            Restoration = Restoration,
            MemberHighWater = Restoration.RetiredThrough,
            ClusterId = null,
            BootstrappedAt = null,
            Operation = null,
            Members = null,
            RemovedMembers = RemovedMemberStatus.Add(
                status.RemovedMembers,
                status.Members?.Select(member => member.Name) ?? [],
                RestoreReasons.Restored,
                $"StoreRestore {Restoration.Name} restored the cluster from a backup",
                now
            ),
            Backup = null,
            // The restore reverts the passwords to those in the backup, so they must be set again.
            Auth = status.Auth is { } auth ? auth with { RootSecretVersion = null, AgentLogin = null } : null,
        };
}

/// <summary>Rewrites the journal entries of <see cref="BeginRestoration"/> after the status was lost.</summary>
public sealed record ResumeRestoration(RestoreSpec Source, RestorationStatus Restoration)
    : Step.Journal("restoring from a backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Restore = Source,
            Restoration = Restoration,
        };
}

/// <summary>
/// Retains the volumes of the previous epoch permanently, even if the retention policy changes later.
/// </summary>
public sealed record RetainRetiredVolumes() : Step.Journal("retaining the volumes from before the StoreRestore")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Restoration = status.Restoration! with { Retired = null },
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
            Epoch = (status.Epoch ?? 1) + 1,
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

/// <summary>Checks with a server-side dry run that Kubernetes would admit a PVC.</summary>
public sealed record DryRunVolume(V1PersistentVolumeClaim Claim)
    : Step($"checking whether Kubernetes would admit PVC {Claim.Metadata.Name}")
{
    public override string ToString() => $"DryRunVolume {Claim.Metadata.Name}";
}
