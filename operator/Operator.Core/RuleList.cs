using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Network;
using Operator.Core.Replication;
using Operator.Core.Restore;
using Operator.Core.Rollout;
using Operator.Core.Spread;
using Operator.Core.Storage;
using Operator.Core.Tenants;
using Operator.Core.Tls;
using Operator.Core.Upgrade;

namespace Operator.Core;

/// <summary>The rules of all features, in the order in which the planner evaluates them.</summary>
/// <remarks>
/// The first rule that returns a step or halts ends the evaluation. A rule therefore takes precedence over all rules
/// below it, and is stopped by every halt above it. Each comment gives the reason for the position of the rules that
/// follow it.
/// </remarks>
public static class RuleList
{
    public static readonly IReadOnlyList<Rule> All =
    [
        // Protect data. These rules precede every halt, because the StoreCluster can be deleted at any time, and the
        // garbage collector then deletes each PVC that it owns.
        new("RetainRetiredVolumes", RestoreRules.RetainVolumes),
        new("Release", ClaimRules.Release),
        // Halt while the user's intent is in doubt. Validate follows Pause, so a paused cluster reports Paused.
        new("Delete", GuardRules.Deleting),
        new(RuleNames.Pause, GuardRules.Paused) { Blocking = Blocking.Always },
        new(RuleNames.Validate, GuardRules.InvalidSpec) { Blocking = Blocking.Always, RunsWhilePaused = true },
        // Halt before any rule can change the objects or members of another cluster.
        new(RuleNames.Ownership, GuardRules.ForeignObjects) { RunsWhilePaused = true },
        new(RuleNames.Identity, GuardRules.ClusterIdConflict) { RunsWhilePaused = true },
        // The token is recorded before any object is created or adopted, because it identifies the cluster's objects.
        new(RuleNames.Token, BootstrapRules.MintToken),
        // StatefulSets are adopted first. Later rules would otherwise see members without a StatefulSet.
        new("Adopt", GuardRules.OrphanedMembers) { Blocking = Blocking.Always },
        new("AdoptOthers", GuardRules.Orphans),
        // Pods are labeled before a Service selects by that label, and also while a restore or a repair stops them.
        new("Routing", Routing.LabelPods) { RunsWhilePaused = true },
        // The check precedes the rules that halt for a broken cluster, because another image may be the remedy.
        new("ImageCheck", ImageCheck.Reconcile),
        // The members of a canceled restore stop before any rule starts the previous ones, or another restore.
        new(RuleNames.Cancel, CancelRules.Reconcile) { Blocking = Blocking.Always },
        // Agents follow their members through the rules below, which halt while members stop or are quiesced.
        new("BackupAgents", AgentRules.Reconcile),
        // Carry out a StoreRestore. It is how a user recovers a broken cluster, so it precedes the rules that halt for
        // such a cluster, and those that would recreate the members that it stops.
        new("Quiesce", QuiesceRules.Continue) { Blocking = Blocking.Always },
        new(RuleNames.Restore, RestoreRules.Begin),
        // Quiesced members do not respond to the operator, so they restart before any rule can treat them as faulty.
        new("Unquiesce", QuiesceRules.Unquiesce),
        new(RuleNames.Repair, RepairRules.Begin),
        new(RuleNames.Force, RepairRules.Continue) { Blocking = Blocking.Always },
        // The members from before a restore must stop before Bootstrap starts new ones behind the same Service.
        new("Retire", RestoreRules.Retire) { Blocking = Blocking.Always },
        // Create what the first member needs, before Bootstrap starts it. The Services precede Certificates, because
        // certificates contain their addresses.
        new("Services", NetworkRules.Services) { Blocking = Blocking.UntilBootstrapped },
        new("MemberServices", MemberService.Reconcile) { Blocking = Blocking.UntilBootstrapped },
        // Without the NetworkPolicy, the first member would be reachable from every pod.
        new("Network", NetworkRules.Policy) { Blocking = Blocking.UntilBootstrapped },
        // Secrets only reports, so it precedes the rules that halt until the cluster is bootstrapped.
        new("Secrets", ReferencedSecrets.Check),
        // A member cannot start without its certificates and the login Secret.
        new("Certificates", CertificateRules.Reconcile)
        {
            Blocking = Blocking.UntilBootstrapped,
            RunsWhilePaused = true,
        },
        new("Login", AuthRules.Prepare) { Blocking = Blocking.UntilBootstrapped },
        // Labels and owners precede Suspend and Bootstrap, because they also apply to a cluster that is not running.
        new("Labels", MetadataRules.Relabel),
        new("ClaimOwners", ClaimRules.AddOwnerReferences),
        // Suspend precedes all rules that would start members or treat the stopped ones as lost.
        new("Suspend", SuspendRules.Reconcile) { Blocking = Blocking.WhileSuspended },
        // These rules precede Bootstrap, which halts until the first member runs. That member may be waiting for a PVC
        // that cannot be bound.
        new("InheritedMetadata", MetadataRules.Propagate),
        new("Monitoring", MemberMonitor.Reconcile),
        new("UnboundClaims", VolumeRules.Unbound),
        // All later rules can assume that the cluster has been bootstrapped.
        new(RuleNames.Bootstrap, BootstrapRules.Bootstrap) { Blocking = Blocking.Always },
        // Apply the members' objects. This precedes Quorum, because a missing StatefulSet may be why there is none.
        new("Templates", StatefulSetRules.Reconcile),
        // The budget and the identity of each PVC are up to date before any rule restarts or removes a member.
        new("Budget", DisruptionBudget.Reconcile),
        new("Claims", ClaimRules.Identify) { RunsWhilePaused = true },
        // Released volumes are deleted before Join, because they may occupy the capacity that a new member needs.
        new("ReleasedVolumes", RetainedVolumes.DeleteReleased),
        new("FinishedCheck", SourceCheck.CleanUp),
        // Repair pods without waiting for a quorum. Rollback selects the template with which a stuck pod restarts.
        new("Rollback", Rollback.Start),
        new("RestartStuckPod", RestartRules.RestartStuckPod),
        // Replication precedes Authentication, which halts while the root password is rejected.
        new("Sites", LinkRules.Sites),
        new("ResumePrimary", SiteWaitRules.Resume),
        new("Rejoin", LinkRules.Rejoin),
        new("Promotion", PromotionRules.Reconcile),
        // Authentication precedes Quorum, because the operator may need a login to read the member list.
        new("Authentication", AuthRules.Reconcile),
        // Tenants require authentication. They precede membership changes and updates, which can halt for a long time
        // and must not delay the renewal or revocation of credentials.
        new("DataStoreSecret", DataStoreSecret.Reconcile) { RunsWhilePaused = true },
        new("RevokeTenants", TenantRules.RevokeUsers) { RunsWhilePaused = true },
        new("TenantSettings", TenantRules.ApplySettings),
        // Full disks can cause a quorum loss, and only an expansion can then restore the quorum.
        new("Grow", VolumeSizes.Grow),
        // All later rules can rely on a member list that this reconcile read linearizably.
        new("Quorum", MembershipRules.RequireQuorum),
        // A transfer completes at once, so it does not wait for a membership change.
        new("TransferLeader", LeaderTransfer.Decide),
        // A relocation must be able to give up on a new member for which Join halts.
        new("Relocate", Relocation.Reconcile),
        // A removal that has started is completed before another one starts.
        new("Leave", VolumeSizes.ExpandWhileBlocked(MemberListAgreement.Require(MembershipRules.Leave))),
        new("RemovedExternally", MemberListAgreement.Require(MembershipRules.RemovedExternally)),
        // Removals precede Join, because the store rejects a new member while a voter is unreachable.
        new("Replace", MemberListAgreement.Require(Replacement.RemoveFirst)),
        new("Heal", MemberListAgreement.Require(HealingRules.Replace)),
        new("Join", VolumeSizes.ExpandWhileBlocked(MemberListAgreement.Require(MembershipRules.Join))),
        // Planned changes follow all repairs. The volume size caps the quota, so members would restart twice if the
        // volumes grew after the update.
        new("ExpandBeforeUpdate", QuotaGrowth.ExpandBeforeUpdate),
        // An update precedes scaling. If it needs another voter, it declines so that Scale can add one.
        new(RuleNames.RollingUpdate, RestartRules.RollingUpdate),
        new("Scale", MemberListAgreement.Require(MembershipRules.Scale)),
        // The volumes of removed members are deleted only after Scale has added their replacements.
        new("Leftover", MemberListAgreement.Require(VolumeRules.DeleteLeftoverClaims)),
        // A finalization cannot be undone, so it follows every change of the members.
        new("Finalize", Finalization.Reconcile),
        // These rules are last, because they must not delay other work. A StorageClass may never accept a change.
        new("Expand", VolumeSizes.Expand),
        new("ModifyVolumes", VolumeRules.Modify),
        new("LeftoverCertificates", CertificateRules.Leftovers),
    ];
}
