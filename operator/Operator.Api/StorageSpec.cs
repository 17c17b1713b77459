using Operator.Api.Schema;

namespace Operator.Api;

public sealed record StorageSpec
{
    public const string DefaultSize = "8Gi";

    [Doc(
        "Size of each member's volume, such as 50Gi. Volumes grow where the StorageClass allows it, and never"
            + " shrink; what could not grow can be taken back."
    )]
    [Default(DefaultSize)]
    [Size("100Mi", "50Gi")]
    public Quantity Size { get; init; } = new(DefaultSize);

    [Doc(
        "StorageClass of the volumes (storageClass in CloudNativePG), such as fast; the default class when absent. The"
            + " empty string binds existing PersistentVolumes that have no class. Changing it replaces the members one"
            + " at a time: a new member joins before an old one leaves."
    )]
    [Pattern(Patterns.ObjectNameOrEmpty, "fast", MaxLength = 253)]
    public string? StorageClassName { get; init; }

    [Doc(
        "VolumeAttributesClass of the volumes, such as high-iops. Changing it modifies the existing PVCs in place;"
            + " removing it leaves them as they are. Requires Kubernetes 1.34, or the feature gate"
            + " VolumeAttributesClass."
    )]
    [Pattern(Patterns.ObjectNameOrEmpty, "high-iops", MaxLength = 253)]
    public string? VolumeAttributesClassName
    {
        get;
        init => field = value is "" ? null : value;
    }

    [Doc("What becomes of volumes that are no longer used.")]
    public RetentionPolicySpec RetentionPolicy { get; init; } = new();
}

public sealed record RetentionPolicySpec
{
    public const string Retain = "Retain";
    public const string Delete = "Delete";

    [Doc("The volumes of all members when the StoreCluster is deleted.")]
    [Default(Retain)]
    [OneOf(Retain, Delete)]
    public string WhenDeleted { get; init; } = Retain;

    [Doc("The volume of a member that was removed from the cluster. It can never be used by another member again.")]
    [Default(Delete)]
    [OneOf(Retain, Delete)]
    public string WhenScaled { get; init; } = Delete;
}
