using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Gives up an epoch of the cluster and names the next, of which nothing is there yet.</summary>
public sealed record BeginRestoration(RestoreSpec Source, RestorationStatus Restoration)
    : Step.Journal("going back to a backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            // Kubernetes makes it at random, and never the same twice.
            ClusterToken = Restoration.Uid,
            Epoch = (status.Epoch ?? 1) + 1,
            Restore = Source,
            Restoration = Restoration,
            MemberHighWater = Restoration.RetiredThrough,
            ClusterId = null,
            FormedAt = null,
            Operation = null,
            Members = null,
            RemovedMembers = RemovedMemberStatus.Add(
                status.RemovedMembers,
                status.Members?.Select(member => member.Name) ?? [],
                RestoreReasons.Restored,
                $"StoreRestore {Restoration.Name} took the cluster back to a backup",
                now
            ),
            Backup = null,
            // Passwords are again those of the time of the backup.
            Auth = status.Auth is { } auth ? auth with { RootSecretVersion = null, AgentLogin = null } : null,
        };
}

/// <summary>Writes again what was lost with status after <see cref="BeginRestoration"/>.</summary>
public sealed record ResumeRestoration(RestoreSpec Source, RestorationStatus Restoration)
    : Step.Journal("going back to a backup")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Restore = Source,
            Restoration = Restoration,
        };
}

/// <summary>The former epoch's volumes stay, whatever is wanted later.</summary>
public sealed record KeepRetired() : Step.Journal("keeping the volumes from before the StoreRestore")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Restoration = status.Restoration! with { Retired = null },
        };
}

/// <summary>From here on one member is to serve alone. The others are given up when it does.</summary>
public sealed record BeginRepair(RepairStatus Repair) : Step.Journal("forming the cluster anew from one member")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Epoch = (status.Epoch ?? 1) + 1,
            Repair = Repair,
            Operation = null,
        };
}

/// <summary>Gives up all members but one.</summary>
public sealed record FinishRepair() : Step.Journal("forming the cluster anew from one member")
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
                $"StoreRestore {repair.Name} formed the cluster anew from {repair.Member}",
                now
            ),
        };
    }
}

/// <summary>Asks Kubernetes whether it would take this volume claim, and has none made.</summary>
public sealed record TryVolume(V1PersistentVolumeClaim Claim)
    : Step($"asking Kubernetes whether it would take volume claim {Claim.Metadata.Name}")
{
    public override string ToString() => $"TryVolume {Claim.Metadata.Name}";
}
