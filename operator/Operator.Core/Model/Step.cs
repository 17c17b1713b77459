using System.Diagnostics.CodeAnalysis;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The single change that a reconcile makes, as data. Executing a step twice is harmless.</summary>
/// <remarks>The nested steps act on Kubernetes objects and on status.operation, and serve all features. A feature
/// declares any other step in its own folder; a <see cref="Journal"/> step needs no executor.</remarks>
public abstract record Step(string Description)
{
    /// <summary>For status messages. Not public, so that <c>ToString</c> leaves it out.</summary>
    protected internal string Description { get; } = Description;

    [return: NotNullIfNotNull(nameof(step))]
    public static implicit operator Decision.Act?(Step? step) => step is null ? null : new(step);

    /// <summary>Tells it from all other steps of its cluster, and from one that writes something else to the same
    /// object.</summary>
    public virtual string Identity() => ToString();

    /// <summary>Writes to status, compared-and-swapped on the resource version: what has to be known before the first
    /// effect.</summary>
    public abstract record Journal(string Description) : Step(Description)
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

    /// <summary>Gives up a member. Why it goes is kept for people who ask later.</summary>
    /// <param name="Reason">One word.</param>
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

    public sealed record FinishOperation() : Journal("the operation is done")
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = null,
            };
    }

    /// <summary>The member is gone, and status says why.</summary>
    public sealed record FinishRemoval() : Journal("the operation is done")
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Operation = null,
                RemovedMembers = RemovedMemberStatus.Add(status.RemovedMembers, status.Operation!, now),
            };
    }

    public sealed record Apply(IKubernetesObject<V1ObjectMeta> Object)
        : Step($"applying {Object.Kind} {Object.Metadata.Name}")
    {
        /// <summary>A Secret's annotations say when it was made, and that is another time in each pass.</summary>
        public override string Identity() =>
            $"Apply {Object.Kind} {Object.Metadata.Name}"
            + $" {Fingerprint.Of(Object is V1Secret secret ? secret.Data : (object)Object)}";
    }

    /// <summary>The uid is a precondition: a pod that came back under the same name in the meantime is left
    /// alone.</summary>
    public sealed record DeletePod(string Pod, string Uid, string Why) : Step($"restarting pod {Pod}: {Why}")
    {
        public DeletePod(V1Pod pod, string why)
            : this(pod.Metadata.Name, pod.Metadata.Uid, why) { }

        /// <summary>Forget the pod without its kubelet's word. Only ever for a member that is out of the
        /// list.</summary>
        public bool Force { get; init; }
    }

    /// <summary>Stops a member (0) or starts it again (1).</summary>
    public sealed record ScaleStatefulSet(MemberName Member, string Uid, int Replicas)
        : Step($"{(Replicas == 0 ? "stopping" : "starting")} {Member}");

    public sealed record DeleteStatefulSet(MemberName Member, string Uid) : Step($"deleting StatefulSet {Member}");

    /// <summary>Deletes a child object that holds no data.</summary>
    public sealed record Delete(IKubernetesObject<V1ObjectMeta> Child)
        : Step($"deleting {Child.Kind} {Child.Metadata.Name}")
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
    ) : Step($"labelling {Kind} {Name}")
    {
        public bool IsDrift { get; init; }

        public override string Identity() => $"{this} {Fingerprint.Of(new[] { Labels, Annotations })}";

        public override string ToString() => $"Inherit {Kind} {Name}";
    }

    /// <summary>Takes back an object of this cluster that has lost its owner.</summary>
    public sealed record Adopt(IKubernetesObject<V1ObjectMeta> Child)
        : Step($"taking back {Child.Metadata.Name}, which lost its owner")
    {
        public override string Identity() => $"Adopt {Child.Metadata.Uid}";
    }

    /// <summary>A change of a member's volume claim, and so perhaps of its data.</summary>
    public abstract record ClaimChange(string Description) : Step(Description);

    public sealed record DeleteClaim(MemberName Member, string Claim, string Uid)
        : ClaimChange($"deleting volume claim {Claim}")
    {
        /// <summary>Of a claim that never had a volume: in a later version it may have one.</summary>
        public string? UnboundVersion { get; init; }
    }

    /// <summary>Asks for a larger volume, in place.</summary>
    public sealed record ResizeClaim(string Claim, string Uid, Quantity Size)
        : ClaimChange($"asking for {Size} for volume claim {Claim}");

    /// <summary>Sets the VolumeAttributesClass, in place.</summary>
    public sealed record ModifyClaim(string Claim, string Uid, string AttributesClass)
        : ClaimChange($"setting VolumeAttributesClass {AttributesClass} on PVC {Claim}");

    /// <summary>Has a volume claim say whose data it holds.</summary>
    public sealed record MarkClaim(string Claim, VolumeIdentity Mark)
        : ClaimChange($"noting on volume claim {Claim} whose data it holds");

    /// <summary>Makes the volume claim go when the StoreCluster goes, or stay.</summary>
    /// <param name="Uid">Another claim of that name may hold data that nobody wants to lose.</param>
    public sealed record OwnClaim(string Claim, string Uid, bool Owned)
        : ClaimChange($"volume claim {Claim} will {(Owned ? "be deleted" : "stay")} when the StoreCluster is deleted");

    /// <summary>A change of certificates, or of who has them.</summary>
    public abstract record CertificateChange(string Description) : Step(Description);

    /// <summary>See <see cref="SecretRetention"/>.</summary>
    public sealed record OwnSecret(string Secret, string Uid, bool Owned)
        : CertificateChange($"changing the owner of Secret {Secret}");
}
