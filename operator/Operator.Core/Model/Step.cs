using System.Diagnostics.CodeAnalysis;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Describes the single change that a reconcile makes. Every step is idempotent.</summary>
/// <remarks>
/// The step types nested in this record act on Kubernetes objects and on status.operation, and are shared by all
/// features. Feature-specific steps are declared in the feature's own directory. A <see cref="Journal"/> step needs no
/// executor. The executors switch over all other steps exhaustively, so a step without a case does not compile.
/// </remarks>
public closed record Step(string Description)
{
    /// <summary>The text for status messages. It is not public, so that <c>ToString</c> omits it.</summary>
    protected internal string Description { get; } = Description;

    [return: NotNullIfNotNull(nameof(step))]
    public static implicit operator Decision.Execute?(Step? step) => step is null ? null : new(step);

    /// <summary>
    /// Returns a key that distinguishes this step from all other steps of its cluster, including steps that write
    /// different content to the same object.
    /// </summary>
    public virtual string Identity() => ToString();

    /// <summary>Returns the reason that is reported while the step fails.</summary>
    public virtual Reason RejectionReason() => Reason.ObjectRejected;

    /// <summary>
    /// A step that records an intended operation in the status, before the operation has any side effects. The write is
    /// a compare-and-swap on the resource version.
    /// </summary>
    public closed record Journal(string Description) : Step(Description)
    {
        public abstract StoreClusterStatus Record(StoreClusterStatus status, DateTime now);
    }

    public sealed record StartOperation(string Kind, MemberName Member) : Journal($"{Kind} of {Member}")
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = Operations.Start(Kind, Member, now),
                MemberHighWater = Math.Max(status.MemberHighWater ?? 0, Member.Number),
            };
    }

    /// <summary>Starts the removal of a member, and records the cause for later troubleshooting.</summary>
    /// <param name="Reason">The machine-readable cause of the removal.</param>
    public sealed record StartRemoval(MemberName Member, Reason Reason, string Message)
        : Journal($"{Operations.Remove} of {Member}: {Message}")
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

    public sealed record FinishOperation() : Journal("the operation is complete")
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = null,
            };
    }

    /// <summary>Completes the removal of a member and records its cause in status.</summary>
    public sealed record FinishRemoval() : Journal("the operation is complete")
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = null,
                RemovedMembers = RemovedMemberStatus.Add(status.RemovedMembers, status.Operation!, now),
            };
    }

    /// <summary>A change to a child object of the StoreCluster.</summary>
    public closed record ObjectChange(string Description) : Step(Description);

    public sealed record Apply(IKubernetesObject<V1ObjectMeta> Object)
        : ObjectChange($"applying {Object.Kind} {Object.Metadata.Name}")
    {
        /// <summary>
        /// Identifies a Secret by its data only, because its annotations contain a timestamp that differs in every
        /// reconcile.
        /// </summary>
        public override string Identity() =>
            $"Apply {Object.Kind} {Object.Metadata.Name}"
            + $" {Fingerprint.Of(Object is V1Secret secret ? secret.Data : (object)Object)}";
    }

    /// <summary>
    /// Deletes a pod. The UID is a precondition, so a pod that has since been recreated with the same name is not
    /// deleted.
    /// </summary>
    public sealed record DeletePod(string Pod, string Uid, string Cause)
        : ObjectChange($"restarting pod {Pod}: {Cause}")
    {
        public DeletePod(V1Pod pod, string cause)
            : this(pod.Metadata.Name, pod.Metadata.Uid, cause) { }

        /// <summary>
        /// Whether to delete the pod without waiting for the kubelet's confirmation. This is allowed only for a member
        /// that is no longer in the member list.
        /// </summary>
        public bool Force { get; init; }
    }

    /// <summary>Stops a member by scaling its StatefulSet to 0, or starts the member by scaling to 1.</summary>
    public sealed record ScaleStatefulSet(MemberName Member, string Uid, int Replicas)
        : ObjectChange($"{(Replicas == 0 ? "stopping" : "starting")} {Member}");

    public sealed record DeleteStatefulSet(MemberName Member, string Uid)
        : ObjectChange($"deleting StatefulSet {Member}");

    /// <summary>Deletes a child object that contains no data.</summary>
    public sealed record Delete(IKubernetesObject<V1ObjectMeta> Child)
        : ObjectChange($"deleting {Child.Kind} {Child.Metadata.Name}")
    {
        public override string Identity() => $"Delete {Child.Uid()}";

        public override string ToString() => $"Delete {Child.Kind} {Child.Name()}";
    }

    /// <summary>
    /// Patches the labels and annotations of a Secret, PVC or pod. This step either propagates metadata from the
    /// StoreCluster or restores the operator's own metadata. A <c>null</c> value removes an entry.
    /// </summary>
    public sealed record PatchMetadata(
        string Kind,
        string Name,
        string Uid,
        IReadOnlyDictionary<string, string?> Labels,
        IReadOnlyDictionary<string, string?> Annotations
    ) : ObjectChange($"labeling {Kind} {Name}")
    {
        public bool IsDrift { get; init; }

        public override string Identity() => $"{this} {Fingerprint.Of(new[] { Labels, Annotations })}";

        public override string ToString() => $"Inherit {Kind} {Name}";
    }

    /// <summary>Adopts an object of this cluster that has lost its owner reference.</summary>
    public sealed record Adopt(IKubernetesObject<V1ObjectMeta> Child)
        : ObjectChange($"adopting orphaned object {Child.Metadata.Name}")
    {
        public override string Identity() => $"Adopt {Child.Metadata.Uid}";
    }

    /// <summary>A change to a member's PVC, which may affect its data.</summary>
    public closed record ClaimChange(string Description) : Step(Description);

    public sealed record DeleteClaim(MemberName Member, string Claim, string Uid) : ClaimChange($"deleting PVC {Claim}")
    {
        /// <summary>
        /// The resource version at which the PVC was observed to be unbound. It is a precondition for the deletion,
        /// because the PVC may have been bound since then.
        /// </summary>
        public string? UnboundVersion { get; init; }
    }

    /// <summary>Requests the expansion of a volume in place.</summary>
    public sealed record ResizeClaim(string Claim, string Uid, Quantity Size)
        : ClaimChange($"resizing PVC {Claim} to {Size}");

    /// <summary>Sets the VolumeAttributesClass of a PVC in place.</summary>
    public sealed record ModifyClaim(string Claim, string Uid, string AttributesClass)
        : ClaimChange($"setting VolumeAttributesClass {AttributesClass} on PVC {Claim}");

    /// <summary>Annotates a PVC with the identity of its data.</summary>
    public sealed record MarkClaim(string Claim, VolumeIdentity Mark)
        : ClaimChange($"annotating PVC {Claim} with its cluster identity");

    /// <summary>Adds or removes the owner reference that causes a PVC to be deleted with the StoreCluster.</summary>
    /// <param name="Uid">
    /// The expected UID of the PVC. It is a precondition, because another PVC with the same name may contain data that
    /// must be retained.
    /// </param>
    public sealed record SetClaimOwner(string Claim, string Uid, bool Owned)
        : ClaimChange($"PVC {Claim} will be {(Owned ? "deleted" : "retained")} when the StoreCluster is deleted");

    /// <summary>A change to certificates or their distribution.</summary>
    public closed record CertificateChange(string Description) : Step(Description);

    /// <summary>Adds or removes the owner reference of a Secret. See <see cref="SecretRetention"/>.</summary>
    public sealed record SetSecretOwner(string Secret, string Uid, bool Owned)
        : CertificateChange($"changing the owner of Secret {Secret}");
}
