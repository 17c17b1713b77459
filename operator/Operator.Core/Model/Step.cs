using k8s;
using k8s.Models;

namespace Operator.Core;

/// <summary>The one thing a pass changes. Data, not a call: the shell carries it out, and carrying it out twice does no
/// harm.</summary>
public abstract partial record Step
{
    Step() { }

    /// <summary>Tells it from all other steps of its cluster, and from one that writes something else to the same
    /// object.</summary>
    public virtual string Identity() => ToString();

    /// <summary>Writes to status, compared-and-swapped on the resource version: what has to be known before the first
    /// effect.</summary>
    public abstract record Journal : Step
    {
        private protected Journal() { }

        public abstract StoreClusterStatus Record(StoreClusterStatus status, DateTime now);
    }

    /// <summary>Names the cluster. <see cref="Recovered"/> is set when objects exist that carry a token already;
    /// otherwise a random one is made.</summary>
    public sealed record MintToken(string? Recovered) : Step
    {
        /// <inheritdoc cref="StoreClusterStatus.Bootstrap"/>
        public string? Bootstrap { get; init; }

        /// <inheritdoc cref="StoreClusterStatus.Restore"/>
        public RestoreSpec? Restore { get; init; }

        /// <summary>Null in the first one.</summary>
        public int? Epoch { get; init; }

        /// <summary>The data that the cluster goes on with; null where it begins.</summary>
        public RetainedData? Kept { get; init; }
    }

    public sealed record LatchToken(string Token, MintToken Minted) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now)
        {
            var named = status with
            {
                ClusterToken = Token,
                Bootstrap = Minted.Bootstrap,
                Restore = Minted.Restore,
                Epoch = Minted.Epoch,
            };
            return Minted.Kept switch
            {
                null => named,
                { Formed: false, Members: [var seed, ..] } => named with
                {
                    Operation = Operations.Start(Operations.Form, seed, now),
                    MemberHighWater = seed.Number,
                },
                var kept => new TakeUp(kept).Record(named, now),
            };
        }
    }

    /// <summary>Writes again what status knew of a cluster that had formed, from what its volumes tell.</summary>
    public sealed record TakeUp(RetainedData Kept) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                ClusterId = Kept.Mark.ClusterId,
                FormedAt = now,
                MemberHighWater = Kept.Members[^1].Number,
                Members =
                [
                    .. Kept.Members.Select(member => new MemberStatus
                    {
                        Name = member.ToString(),
                        State = nameof(MemberState.Missing),
                    }),
                ],
            };
    }

    /// <summary>From now on members are made from it, where the spec names no image.</summary>
    public sealed record TakeDefaultImage(string Image) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                DefaultImage = Image,
            };
    }

    /// <summary>Gives up an epoch of the cluster and names the next, of which nothing is there yet.</summary>
    public sealed record BeginRestoration(RestoreSpec Source, RestorationStatus Restoration) : Journal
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
                    Reason.Restored,
                    $"StoreRestore {Restoration.Name} took the cluster back to a backup",
                    now
                ),
                Backup = null,
                // Passwords are again those of the time of the backup.
                Auth = status.Auth is { } auth ? auth with { RootSecretVersion = null, AgentLogin = null } : null,
            };
    }

    /// <summary>Writes again what was lost with status after <see cref="BeginRestoration"/>.</summary>
    public sealed record ResumeRestoration(RestoreSpec Source, RestorationStatus Restoration) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Restore = Source,
                Restoration = Restoration,
            };
    }

    /// <summary>The former epoch's volumes stay, whatever is wanted later.</summary>
    public sealed record KeepRetired : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Restoration = status.Restoration! with { Retired = null },
            };
    }

    /// <summary>From here on one member is to serve alone. The others are given up when it does.</summary>
    public sealed record BeginRepair(RepairStatus Repair) : Journal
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
    public sealed record FinishRepair : Journal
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

    /// <summary>Has a pod that copies an etcd take its place, or goes back on that while it has not begun.</summary>
    public sealed record TellSwitchOver(string Pod, string Uid, bool SwitchOver) : Step;

    public sealed record StartOperation(string Kind, MemberName Member) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = Operations.Start(Kind, Member, now),
                MemberHighWater = Math.Max(status.MemberHighWater ?? 0, Member.Number),
            };
    }

    /// <summary>Gives up a member. Why it goes is kept for people who ask later.</summary>
    /// <param name="Reason">One word.</param>
    public sealed record StartRemoval(MemberName Member, Reason Reason, string Message) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = Operations.Start(Operations.Remove, Member, now) with
                {
                    Reason = Reason,
                    Message = Message,
                },
            };
    }

    public sealed record FinishOperation : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = null,
            };
    }

    /// <summary>The member is gone, and status says why.</summary>
    public sealed record FinishRemoval : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = null,
                RemovedMembers = RemovedMemberStatus.Add(status.RemovedMembers, status.Operation!, now),
            };
    }

    /// <summary>From here on members are made from the stable spec, until the wanted one is another.</summary>
    /// <param name="Failed">Names what could not serve:
    /// <see cref="MemberStatefulSet.TemplateFingerprint(StoreCluster, string, PlatformPolicy)"/>.</param>
    public sealed record RollBack(string Failed, string Why) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Update = status.Update! with { Failed = Failed, Message = Why },
            };
    }

    public sealed record LatchFormed(string ClusterId) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                ClusterId = ClusterId,
                FormedAt = now,
                Operation = null,
            };
    }

    public sealed record NoteMonitor(bool? Monitored) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Journal = JournalStatus.Of(status.Journal, journal => journal with { Monitored = Monitored }),
            };
    }

    public sealed record Apply(IKubernetesObject<V1ObjectMeta> Object) : Step
    {
        /// <summary>A Secret's annotations say when it was made, and that is another time in each pass.</summary>
        public override string Identity() =>
            $"Apply {Object.Kind} {Object.Metadata.Name}"
            + $" {Fingerprint.Of(Object is V1Secret secret ? secret.Data : (object)Object)}";
    }

    /// <summary>Checks whether Kubernetes would admit this pod in place of the old one.</summary>
    /// <param name="Template">Identifies the template that it is created from.</param>
    /// <param name="Admitted">Its spec with what admission is expected to add.</param>
    public sealed record TryPod(V1Pod Pod, string Template, V1PodSpec Admitted, V1Pod Old) : Step
    {
        public override string ToString() => $"TryPod {Pod.Metadata.Name}";
    }

    /// <summary>Asks Kubernetes whether it would take this volume claim, and has none made.</summary>
    public sealed record TryVolume(V1PersistentVolumeClaim Claim) : Step
    {
        public override string ToString() => $"TryVolume {Claim.Metadata.Name}";
    }

    /// <summary>The uid is a precondition: a pod that came back under the same name in the meantime is left
    /// alone.</summary>
    public sealed record DeletePod(string Pod, string Uid, string Why) : Step
    {
        /// <summary>Forget the pod without its kubelet's word. Only ever for a member that is out of the
        /// list.</summary>
        public bool Force { get; init; }
    }

    /// <summary>Stops a member (0) or starts it again (1).</summary>
    public sealed record ScaleStatefulSet(MemberName Member, string Uid, int Replicas) : Step;

    public sealed record DeleteStatefulSet(MemberName Member, string Uid) : Step;

    /// <summary>Deletes a child object that holds no data.</summary>
    public sealed record Delete(IKubernetesObject<V1ObjectMeta> Child) : Step
    {
        public override string Identity() => $"Delete {Child.Uid()}";

        public override string ToString() => $"Delete {Child.Kind} {Child.Name()}";
    }

    /// <summary>Labels and annotations of a Secret, volume claim or pod that come from the StoreCluster, or are the
    /// operator's own and were lost; null takes one away.</summary>
    public sealed record Inherit(
        string Kind,
        string Name,
        string Uid,
        IReadOnlyDictionary<string, string?> Labels,
        IReadOnlyDictionary<string, string?> Annotations
    ) : Step
    {
        public bool IsDrift { get; init; }

        public override string Identity() => $"{this} {Fingerprint.Of(new[] { Labels, Annotations })}";

        public override string ToString() => $"Inherit {Kind} {Name}";
    }

    /// <summary>Takes back an object of this cluster that has lost its owner.</summary>
    public sealed record Adopt(IKubernetesObject<V1ObjectMeta> Child) : Step
    {
        public override string Identity() => $"Adopt {Child.Metadata.Uid}";
    }
}
