using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Makes a StoreBackup at each time that its schedule names, and deletes those that are old.</summary>
[Resource("storecluster.io", "v1beta1", "StoreBackupSchedule", "storebackupschedules", ShortNames = ["stbs"])]
[Doc(
    "StoreBackupSchedule has full backups of a StoreCluster taken at the times of a cron expression, each as a"
        + " StoreBackup."
)]
[PrinterColumn("Cluster", "string", ".spec.clusterRef.name", Description = "The StoreCluster")]
[PrinterColumn("Schedule", "string", ".spec.schedule", Description = "The cron expression")]
[PrinterColumn("Zone", "string", ".spec.timeZone", Description = "Where its hours are told")]
[PrinterColumn(
    "Scheduled",
    "string",
    ".status.conditions[?(@.type=='Scheduled')].status",
    Description = "Whether there will be more"
)]
[PrinterColumn(
    "Last",
    "date",
    ".status.lastScheduleTime",
    Description = "The last time that a StoreBackup was made for"
)]
[PrinterColumn("Succeeded", "date", ".status.lastSuccessfulTime", Description = "When the last one succeeded")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Message",
    "string",
    ".status.conditions[?(@.type=='Scheduled')].message",
    Description = "What comes next, or what is wrong",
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

    [Doc("What is wanted.")]
    public required StoreBackupScheduleSpec Spec { get; init; }

    [Doc("What became of it.")]
    public StoreBackupScheduleStatus? Status { get; init; }

    object? IHasStatus.Status => Status;
}

public sealed record StoreBackupScheduleSpec
{
    public const string Forbid = "Forbid";

    [Doc("The StoreCluster, in the same namespace. It has to have spec.backup, which says where backups go.")]
    public required ClusterReference ClusterRef { get; init; }

    /// <summary>Its name.</summary>
    [JsonIgnore]
    public string Cluster => ClusterRef.Name;

    [Doc(
        "Minute, hour, day of month, month and day of week, such as 0 2 * * *, or a word such as @daily. Where"
            + " both days are limited, one of them has to fit, as in a CronJob."
    )]
    [Pattern(Patterns.Cron, "0 2 * * *", MaxLength = 100)]
    [Cron]
    public required string Schedule { get; init; }

    [Doc(
        "Where the schedule's hours are told, by its IANA name, such as Europe/Lisbon. An hour that daylight"
            + " saving skips is made up for at its end, and one that comes twice counts once."
    )]
    [Default("UTC")]
    [Pattern(Patterns.TimeZone, "Europe/Lisbon", MaxLength = 64)]
    [TimeZone]
    public string TimeZone { get; init; } = "UTC";

    [Doc("No StoreBackup is made while it is set, nor afterwards for the times in between. Those under way go on.")]
    public bool Suspend { get; init; }

    [Doc("The first StoreBackup is made at once, and not only at the schedule's first time.")]
    public bool Immediate { get; init; }

    [Doc(
        "Forbid: a time is skipped while the StoreBackup before it is still under way. There is no other"
            + " policy, for an agent takes one backup at a time."
    )]
    [Default(Forbid)]
    [OneOf(Forbid)]
    public string ConcurrencyPolicy { get; init; } = Forbid;

    [Doc(
        "A time that was missed by more than so many seconds, as when no operator ran, is skipped. Of several"
            + " missed ones only the last is made up for, however late it is when this is absent. Example: 7200."
    )]
    [Range(10, 31536000)]
    public int? StartingDeadlineSeconds { get; init; }

    [Doc(
        "How many StoreBackups that ended are kept. At the location nothing is removed with them: that is"
            + " spec.backup.retention of the StoreCluster."
    )]
    public BackupHistorySpec HistoryLimit { get; init; } = new();

    [Doc("After so many seconds a StoreBackup has failed.")]
    [Default(3600)]
    [Range(60, 604800)]
    public int TimeoutSeconds { get; init; } = 3600;
}

public sealed record BackupHistorySpec
{
    [Doc("Of those that succeeded, the last so many.")]
    [Default(5)]
    [Range(0, 1000)]
    public int Succeeded { get; init; } = 5;

    [Doc("Of those that failed, the last so many.")]
    [Default(5)]
    [Range(0, 1000)]
    public int Failed { get; init; } = 5;
}

public sealed record StoreBackupScheduleStatus
{
    [Doc("The spec's generation that this status answers to.")]
    public long? ObservedGeneration { get; init; }

    [Doc("The schedule and zone that times are counted by; absent while it is suspended.")]
    public string? InForce { get; init; }

    [Doc(
        "Times up to this one are settled: a StoreBackup was made, or the time was skipped, or the schedule"
            + " was not in force."
    )]
    public DateTime? SettledUntil { get; init; }

    [Doc("The last time that a StoreBackup was made for.")]
    public DateTime? LastScheduleTime { get; init; }

    [Doc("The next time that one is to be made for.")]
    public DateTime? NextScheduleTime { get; init; }

    [Doc("When the last one that succeeded was seen to have.")]
    public DateTime? LastSuccessfulTime { get; init; }

    [Doc("Names of those that are under way.")]
    public IReadOnlyList<string>? Active { get; init; }

    [Doc(
        "Scheduled: True while there will be more. The message says what comes next, what was skipped, or what"
            + " is wrong. Reconciling and then Stalled are present while user action is needed."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}
