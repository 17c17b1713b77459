using Operator.Api.Schema;

namespace Operator.Api;

public sealed record StorageSpec
{
    public const string DefaultSize = "8Gi";

    [Doc(
        "Size of each member's volume, such as 50Gi. Increase it to resize the volumes, if the StorageClass allows"
            + " expansion. Volumes never shrink, but you can revert an increase that could not be applied."
    )]
    [Default(DefaultSize)]
    [Size("100Mi", "50Gi")]
    public Quantity Size { get; init; } = new(DefaultSize);

    [Doc(
        "StorageClass of the volumes (storageClass in CloudNativePG), such as fast. If omitted, the default"
            + " StorageClass is used. An empty string binds existing PersistentVolumes that have no class. Changing"
            + " this field replaces the members one at a time, and each new member joins before an old one leaves."
    )]
    [Pattern(Patterns.ObjectNameOrEmpty, "fast", MaxLength = 253)]
    public string? StorageClassName { get; init; }

    [Doc(
        "VolumeAttributesClass of the volumes, such as high-iops. Changing it modifies the existing PVCs in place, and"
            + " removing it leaves them unchanged. Requires Kubernetes 1.34 or the VolumeAttributesClass feature gate."
    )]
    [Pattern(Patterns.ObjectNameOrEmpty, "high-iops", MaxLength = 253)]
    public string? VolumeAttributesClassName
    {
        get;
        init => field = value is "" ? null : value;
    }

    [Doc("Determines whether volumes that are no longer in use are retained or deleted.")]
    public RetentionPolicySpec RetentionPolicy { get; init; } = new();

    [Doc(
        "UIDs of the PVCs in status.retainedVolumes to delete, such as those from before a StoreRestore. They are"
            + " deleted with their data once the cluster has a quorum. The PVC of a member is never deleted."
    )]
    [ListSet]
    [Pattern("^[-0-9a-z]+$", "0b0e7a0c-6f0d-4c5e-9d55-3f1c2a9b7e41", MaxLength = 36)]
    public IReadOnlyList<string>? ReleasedVolumes { get; init; }
}

public sealed record RetentionPolicySpec
{
    public const string Retain = "Retain";
    public const string Delete = "Delete";

    [Doc("Policy for the volumes of all members when the StoreCluster is deleted.")]
    [Default(Retain)]
    [OneOf(Retain, Delete)]
    public string WhenDeleted { get; init; } = Retain;

    [Doc(
        "Policy for the volume of a member that has been removed from the cluster. Another member can never reuse that"
            + " volume. The volumes that a StoreRestore replaces are always retained; see releasedVolumes."
    )]
    [Default(Delete)]
    [OneOf(Retain, Delete)]
    public string WhenScaled { get; init; } = Delete;
}
