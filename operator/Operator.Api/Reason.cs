using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Operator.Api;

/// <summary>The machine-readable cause in conditions, member status, status.blocked and events.</summary>
/// <remarks>
/// Each reason is a static field with a <see cref="ReasonInfoAttribute"/>. Reasons that several features share are
/// declared here. A reason that only one feature uses is declared in that feature's directory. The default value means
/// that there is no cause.
/// </remarks>
[JsonConverter(typeof(ReasonConverter))]
public readonly record struct Reason
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason DriftCorrected = Named(),
        Healthy = Named(),
        MembersReady = Named(),
        QuorumAvailable = Named(),
        Repaired = Named(),
        ScaledDown = Named(),
        Succeeded = Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason AddingMember = Named(),
        Applying = Named(),
        BackupRunning = Named(),
        Bootstrapping = Named(),
        Deleting = Named(),
        MemberNotReady = Named(),
        NoLeader = Named(),
        NotAMember = Named(),
        NotObserved = Named(),
        OperationInProgress = Named(),
        PodTerminating = Named(),
        RemovingMember = Named(),
        Replacing = Named(),
        Restoring = Named(),
        Resuming = Named(),
        Scaling = Named(),
        Starting = Named(),
        StatefulSetMissing = Named(),
        SwitchingOver = Named(),
        Updating = Named(),
        VolumeResizing = Named();

    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Backups, GraceSeconds = 300)]
    public static readonly Reason RestorePending = Named();

    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Pods, GraceSeconds = 300)]
    public static readonly Reason PodMissing = Named(),
        ReadinessFailed = Named(),
        Suspending = Named();

    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Spec, GraceSeconds = 300)]
    public static readonly Reason NoEndpoints = Named();

    [ReasonInfo(ReasonClass.Waiting)]
    public static readonly Reason OutsideUpdateWindow = Named(),
        Paused = Named(),
        RolloutThrottled = Named(),
        Suspended = Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason DataProtected = Named(),
        DiskDamaged = Named(),
        DiskLost = Named(),
        Exited = Named(),
        NodeLost = Named();

    [ReasonInfo(ReasonClass.Recovering, Troubleshooting.Quorum, GraceSeconds = 300)]
    public static readonly Reason MembersDisagree = Named(),
        NoQuorum = Named(),
        QuorumAtRisk = Named(),
        Unreachable = Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Backups)]
    public static readonly Reason BackupCheckFailed = Named(),
        BackupFailed = Named(),
        BackupMissing = Named(),
        Failed = Named(),
        RestoreFailed = Named();

    // This reason has no grace period, because only the user can confirm the operation.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Backups, GraceSeconds = 0)]
    public static readonly Reason AwaitingConfirmation = Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Pods)]
    public static readonly Reason ContainerFailed = Named(),
        CrashLooping = Named(),
        ImagePullFailed = Named(),
        PodRejected = Named(),
        QuotaExceeded = Named(),
        SidecarNotReady = Named();

    // These reasons have no grace period, because spec.update.memberTimeoutSeconds has already elapsed.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Pods, GraceSeconds = 0)]
    public static readonly Reason RolledBack = Named(),
        UpdateFailed = Named();

    // This reason has a longer grace period, because errors from CSI drivers are often transient.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Pods, GraceSeconds = 60)]
    public static readonly Reason MountFailed = Named();

    // The grace period gives an autoscaler time to add a node.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Pods, GraceSeconds = 120)]
    public static readonly Reason Unschedulable = Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Quorum)]
    public static readonly Reason ClusterIdConflict = Named(),
        QuorumLost = Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Security)]
    public static readonly Reason AccessDenied = Named(),
        SecretInvalid = Named(),
        SecretMissing = Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Spec)]
    public static readonly Reason ChangeReverted = Named(),
        ObjectRejected = Named(),
        ObjectUnreadable = Named(),
        ReconcileFailed = Named(),
        ResourceConflict = Named();

    // This reason has no grace period, because only the user can fix the spec.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Spec, GraceSeconds = 0)]
    public static readonly Reason InvalidSpec = Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Storage)]
    public static readonly Reason Corrupt = Named(),
        MemoryFull = Named(),
        NoSpace = Named(),
        VolumeDeleting = Named();

    // This reason has a longer grace period, because errors from CSI drivers are often transient.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Storage, GraceSeconds = 60)]
    public static readonly Reason ProvisioningFailed = Named();

    readonly string? name;

    Reason(string? name) => this.name = name == "None" ? null : name;

    /// <summary>Creates a reason. When called from a field initializer, it uses the name of the field.</summary>
    public static Reason Named([CallerMemberName] string? name = null) => new(name);

    public bool IsAnyOf(params ReadOnlySpan<Reason> reasons) => reasons.Contains(this);

    public override string ToString() => name ?? "None";
}

sealed class ReasonConverter : JsonConverter<Reason>
{
    public override Reason Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Reason.Named(reader.GetString());

    public override void Write(Utf8JsonWriter writer, Reason value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
