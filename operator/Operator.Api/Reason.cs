using System.Text.Json.Serialization;

namespace Operator.Core;

/// <summary>The machine-readable cause in conditions, member status, status.blocked and events.</summary>
/// <remarks>Reasons are numbered in ranges like HTTP status codes: the section determines the
/// <see cref="ReasonClass"/>. docs/trouble.md lists every reason that needs user action.</remarks>
[JsonConverter(typeof(LenientEnumConverter<Reason>))]
public enum Reason
{
    None = ReasonClass.Settled,
    AuthDisabled,
    AuthEnabled,
    BackupCreated,
    BackupSucceeded,
    CertificatesIssued,
    DriftCorrected,
    Healthy,
    MembersReady,
    QuorumAvailable,
    Recoverable,
    RemovedElsewhere,
    Repaired,
    ReplacedOnRequest,
    Restored,
    ScaledDown,
    Scheduled,
    StorageClassChanged,
    Succeeded,

    AddingMember = ReasonClass.InProgress,
    AddressPending,
    Applying,
    BackupRunning,
    Bootstrapping,
    CANotTrustedYet,
    CARotating,
    CertificateNotLoaded,
    CertificatePending,
    ChangePending,
    CopyingEtcd,
    Deleting,
    DisablingAuth,
    EnablingAuth,
    FirstBackup,
    LearnerCatchingUp,
    LearnerStarting,
    MemberNotReady,
    MemberServes,
    NoEndpoints,
    NoLeader,
    NotAMember,
    NotObserved,
    OperationInProgress,
    PasswordChanging,
    PodMissing,
    PodTerminating,
    ReadinessFailed,
    RemovingMember,
    Repairing,
    Replacing,
    RestorePending,
    Restoring,
    Resuming,
    Scaling,
    Starting,
    StatefulSetMissing,
    Suspending,
    SwitchingOver,
    Updating,
    VolumeModifying,
    VolumePending,
    VolumeResizing,
    WaitingMinReady,

    CARotationPending = ReasonClass.Waiting,
    FollowingEtcd,
    OutsideUpdateWindow,
    Paused,
    RolloutThrottled,
    Suspended,

    BackupAgentFailed = ReasonClass.Recovering,
    BackupAgentUnreachable,
    BackupBehind,
    BackupDamaged,
    BackupMissed,
    BackupNotDeleted,
    BackupSkipped,
    CAAmbiguous,
    DataKept,
    DiskDamaged,
    DiskLost,
    EtcdCopyBehind,
    Exited,
    FailoverDelay,
    MembersDisagree,
    NodeLost,
    NoQuorum,
    NoSuccessor,
    QuorumAtRisk,
    Unreachable,

    AccessDenied = ReasonClass.NeedsAction,
    AgentLoginUnreadable,
    AwaitingConfirmation,
    BackupFailed,
    BackupMisconfigured,
    BackupMissing,
    BackupNotCreated,
    BackupRoleUnknown,
    BackupTargetDenied,
    BackupTargetFull,
    BackupTargetUnreachable,
    CertificateExpired,
    CertificateNameDenied,
    CertificateUntrusted,
    CertManagerForbidden,
    CertManagerMissing,
    CertManagerUnreadable,
    ChangeReverted,
    ClockAhead,
    ClusterIdConflict,
    ContainerFailed,
    Corrupt,
    CrashLooping,
    EtcdCopyFailed,
    EtcdCredentialsRejected,
    EtcdUnreachable,
    Failed,
    ForeignMember,
    ImagePullFailed,
    InvalidSchedule,
    InvalidSpec,
    LockedOut,
    LoginSecretUnreadable,
    ManualHealing,
    MemoryFull,
    MountFailed,
    NoSpace,
    NothingToBackUp,
    ObjectRejected,
    ObjectUnreadable,
    PodMonitorUnreadable,
    PodRejected,
    ProvisioningFailed,
    QuorumLost,
    QuotaExceeded,
    ReconcileFailed,
    ResourceConflict,
    RestoreFailed,
    RolledBack,
    RootPasswordUnusable,
    RootSecretKeyMissing,
    RootSecretMissing,
    RootSecretUnreadable,
    SecretDeleting,
    SecretInvalid,
    SecretMissing,
    SecretsUnreadable,
    SeedLost,
    StatusLost,
    StorageUnchangeable,
    Unschedulable,
    UpdateFailed,
    VerificationFailed,
    VolumeDeleting,
    VolumesKept,
}

/// <summary>Determines the requeue interval, the event type, and Reconciling versus Stalled.</summary>
public enum ReasonClass
{
    /// <summary>The desired state is reached.</summary>
    Settled = 0,

    /// <summary>A normal change is in progress.</summary>
    InProgress = 1000,

    /// <summary>The spec or the operator's configuration asks to wait, possibly for days.</summary>
    Waiting = 2000,

    /// <summary>A fault that the operator or Kubernetes is expected to repair.</summary>
    Recovering = 3000,

    /// <summary>A fault that persists until a user acts.</summary>
    NeedsAction = 4000,
}

public static class Reasons
{
    extension(Reason reason)
    {
        public ReasonClass Class => (ReasonClass)((int)reason / 1000 * 1000);

        /// <summary>Whether its events are warnings.</summary>
        public bool IsFault => reason.Class is ReasonClass.Recovering or ReasonClass.NeedsAction;

        /// <summary>Whether it can end at any moment without a watch event, and must be polled.</summary>
        public bool IsTransient => reason.Class is ReasonClass.InProgress or ReasonClass.Recovering;
    }

    /// <summary>Kubernetes' condition type holds the reason as a string.</summary>
    public static Reason Of(k8s.Models.V1Condition? condition) => LenientEnumConverter<Reason>.Parse(condition?.Reason);
}
