using System.Globalization;
using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>
/// Runs consecutive reconciles of a schedule. Each reconcile reads the objects that the previous reconcile wrote.
/// </summary>
sealed class ScheduleHarness(StoreBackupSchedule schedule, TimeZoneInfo? zone = null)
{
    readonly List<string> events = [];
    StoreBackupSchedule current = schedule with { Metadata = schedule.Metadata };

    /// <summary>The names of the created StoreBackups, in creation order.</summary>
    public List<string> Created { get; } = [];

    public List<StoreBackup> Backups { get; } = [];

    public V1Condition Condition => current.Status!.Conditions![0];

    /// <summary>The referenced cluster, or <c>null</c> if it does not exist.</summary>
    public StoreCluster? Cluster { get; set; } = BackedUp;

    public static StoreCluster BackedUp { get; } =
        new World().Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();

    public ScheduleRun Decide(DateTime now) =>
        ScheduleRun.Decide(current, Cluster, zone ?? TimeZoneInfo.Utc, Backups, now);

    /// <summary>Runs one reconcile and applies its result.</summary>
    /// <param name="finalPhase">
    /// The phase in which a created StoreBackup finishes immediately, or <c>null</c> to leave it running.
    /// </param>
    public ScheduleRun Reconcile(DateTime now, string? finalPhase = null)
    {
        var run = Decide(now);
        if (run.Create is { } created)
        {
            Created.Add(created.Metadata.Name);
            Backups.Add(finalPhase is null ? created : Finished(created, finalPhase, now));
        }

        Write(run.Status);
        if (run.Delete is { } old)
            Backups.Remove(old);
        return run;
    }

    /// <summary>Simulates the API server rejecting the creation of the StoreBackup.</summary>
    public void Reject(DateTime now, string reason) =>
        Write(ScheduleRun.CreateFailed(current, Decide(now).Create!, reason, now));

    void Write(StoreBackupScheduleStatus status)
    {
        events.AddRange(
            ScheduleEvent
                .FromStatusChange(current, status, Backups)
                .Select(emitted => $"{(emitted.Reason.IsFault ? "! " : "")}{emitted.Reason}: {emitted.Note}")
        );
        current = current with { Status = status };
    }

    /// <summary>
    /// Returns the events emitted since the previous call. Warnings are prefixed with an exclamation mark.
    /// </summary>
    public IReadOnlyList<string> TakeEvents()
    {
        IReadOnlyList<string> emitted = [.. events];
        events.Clear();
        return emitted;
    }

    public void Change(StoreBackupScheduleSpec spec) => current = current with { Spec = spec };

    /// <summary>Finishes the backup that is in progress.</summary>
    public void Finish(string phase, DateTime at, string? message = null) =>
        Backups[^1] = Finished(Backups[^1], phase, at, message);

    public static DateTime At(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture).UtcDateTime;

    public static StoreBackup Finished(StoreBackup backup, string phase, DateTime at, string? message = null) =>
        backup with
        {
            Status = new StoreBackupStatus
            {
                Phase = phase,
                CompletedAt = at,
                Message = message,
            },
        };

    public static StoreBackupSchedule Nightly(string cron = "0 2 * * *", string created = "2026-11-23T10:00:00Z") =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = "nightly",
                NamespaceProperty = World.Namespace,
                Uid = "uid",
                CreationTimestamp = At(created),
            },
            Spec = new StoreBackupScheduleSpec
            {
                ClusterRef = new() { Name = "orders" },
                Schedule = cron,
                TimeoutSeconds = 1800,
            },
        };
}
