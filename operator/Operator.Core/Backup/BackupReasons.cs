using Operator.Api;

namespace Operator.Core.Backup;

public static class BackupReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason BackupCreated = Reason.Named(),
        BackupSucceeded = Reason.Named(),
        Recoverable = Reason.Named(),
        Scheduled = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason FirstBackup = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason BackupAgentFailed = Reason.Named(),
        BackupAgentUnreachable = Reason.Named(),
        BackupLagging = Reason.Named(),
        BackupMissed = Reason.Named(),
        BackupNotDeleted = Reason.Named(),
        SecondLocationFailing = Reason.Named(),
        BackupSkipped = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering, Troubleshooting.Backups)]
    public static readonly Reason BackupDamaged = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Backups)]
    public static readonly Reason BackupMisconfigured = Reason.Named(),
        BackupNotCreated = Reason.Named(),
        BackupTargetDenied = Reason.Named(),
        BackupTargetFull = Reason.Named(),
        BackupTargetUnreachable = Reason.Named(),
        ClockAhead = Reason.Named(),
        NothingToBackUp = Reason.Named(),
        VerificationFailed = Reason.Named();

    // This reason has no grace period, because only the user can fix the schedule.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Backups, GraceSeconds = 0)]
    public static readonly Reason InvalidSchedule = Reason.Named();
}
