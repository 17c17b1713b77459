using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Creates a StoreBackup at each scheduled time, and deletes old StoreBackups.</summary>
[Resource("storecluster.io", "v1beta1", "StoreBackupSchedule", "storebackupschedules", ShortNames = ["stbs"])]
[Doc(
    "StoreBackupSchedule takes full backups of a StoreCluster on a cron schedule, by creating a StoreBackup for each"
        + " run."
)]
[PrinterColumn("Cluster", "string", ".spec.clusterRef.name", Description = "Name of the StoreCluster")]
[PrinterColumn("Schedule", "string", ".spec.schedule", Description = "The cron expression")]
[PrinterColumn("Zone", "string", ".spec.timeZone", Description = "Time zone of the schedule")]
[PrinterColumn(
    "Scheduled",
    "string",
    ".status.conditions[?(@.type=='Scheduled')].status",
    Description = "Whether further backups are scheduled"
)]
[PrinterColumn("Last", "date", ".status.lastScheduleTime", Description = "Scheduled time of the latest StoreBackup")]
[PrinterColumn("Succeeded", "date", ".status.lastSuccessfulTime", Description = "Time of the latest successful backup")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Message",
    "string",
    ".status.conditions[?(@.type=='Scheduled')].message",
    Description = "Details about the next run or the failure",
    Priority = 1
)]
[Cel(
    "size(self.metadata.name) <= 240",
    "metadata.name must be at most 240 characters, because the names of StoreBackups are derived from it"
)]
public sealed record StoreBackupSchedule : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public const string KindText = "StoreBackupSchedule";

    public string ApiVersion { get; set; } = StoreCluster.ApiVersionText;

    public string Kind { get; set; } = KindText;

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("Specification of the schedule.")]
    public required StoreBackupScheduleSpec Spec { get; init; }

    [Doc("Most recently observed status of the schedule.")]
    public StoreBackupScheduleStatus? Status { get; init; }

    object? IHasStatus.Status => Status;
}

public sealed record StoreBackupScheduleSpec
{
    public const string Forbid = "Forbid";

    [Doc("The StoreCluster to back up. It must be in the same namespace and have spec.backup set.")]
    public required ClusterReference ClusterRef { get; init; }

    /// <summary>The name of the StoreCluster that <see cref="ClusterRef"/> refers to.</summary>
    [JsonIgnore]
    public string Cluster => ClusterRef.Name;

    [Doc(
        "A cron expression (minute, hour, day of month, month and day of week) such as 0 2 * * *, or a macro such as"
            + " @daily. As in a CronJob, if both day fields are restricted, a day matches if either field matches."
    )]
    [Pattern(Patterns.Cron, "0 2 * * *", MaxLength = 100)]
    [Cron]
    public required string Schedule { get; init; }

    [Doc(
        "IANA time zone of the schedule, such as Europe/Lisbon. If daylight saving time skips a scheduled time, the"
            + " backup runs at the end of the skipped hour. If a scheduled time occurs twice, the backup runs only"
            + " once."
    )]
    [Default("UTC")]
    [Pattern(Patterns.TimeZone, "Europe/Lisbon", MaxLength = 64)]
    [TimeZone]
    public string TimeZone { get; init; } = "UTC";

    [Doc(
        "Suspends the schedule. Runs that fall in the suspended period are skipped and are not started later. Backups"
            + " that are already running continue."
    )]
    public bool Suspend { get; init; }

    [Doc("Creates the first StoreBackup immediately instead of waiting for the first scheduled time.")]
    public bool Immediate { get; init; }

    [Doc(
        "With the Forbid policy, a run is skipped if the previous StoreBackup is still in progress. It is the only"
            + " policy, because an agent takes one backup at a time."
    )]
    [Default(Forbid)]
    [OneOf(Forbid)]
    public string ConcurrencyPolicy { get; init; } = Forbid;

    [Doc(
        "Deadline in seconds for starting a run that missed its scheduled time, for example because the operator was"
            + " down. If several runs were missed, only the latest is started. If omitted, there is no deadline."
            + " Example: 7200."
    )]
    [Range(10, 31536000)]
    public int? StartingDeadlineSeconds { get; init; }

    [Doc(
        "Number of finished StoreBackup objects to keep. Deleting them does not remove data from the backup target,"
            + " which is governed by spec.backup.retention of the StoreCluster."
    )]
    public BackupHistorySpec HistoryLimit { get; init; } = new();

    [Doc("Number of seconds after which each StoreBackup is marked as failed.")]
    [Default(3600)]
    [Range(60, 604800)]
    public int TimeoutSeconds { get; init; } = 3600;
}

public sealed record BackupHistorySpec
{
    [Doc("Number of successful StoreBackups to keep.")]
    [Default(5)]
    [Range(0, 1000)]
    public int Succeeded { get; init; } = 5;

    [Doc("Number of failed StoreBackups to keep.")]
    [Default(5)]
    [Range(0, 1000)]
    public int Failed { get; init; } = 5;
}

public sealed record StoreBackupScheduleStatus
{
    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc("The cron expression and time zone that are in effect. Absent while the schedule is suspended.")]
    public string? ActiveSchedule { get; init; }

    [Doc(
        "The time up to which the schedule has been processed. For each scheduled run until then, a StoreBackup was"
            + " created, the run was skipped, or the schedule was not in effect."
    )]
    public DateTime? ProcessedUntil { get; init; }

    [Doc("The most recent scheduled time for which a StoreBackup was created.")]
    public DateTime? LastScheduleTime { get; init; }

    [Doc("The next scheduled time.")]
    public DateTime? NextScheduleTime { get; init; }

    [Doc("Time at which the latest successful StoreBackup completed.")]
    public DateTime? LastSuccessfulTime { get; init; }

    [Doc("Names of the StoreBackups that are in progress.")]
    public IReadOnlyList<string>? Active { get; init; }

    [Doc(
        "Conditions of the schedule. Scheduled is True while further backups are scheduled, and its message describes"
            + " the next run, a skipped run, or an error. If user action is needed, Reconciling is set first and"
            + " Stalled is set later."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}
