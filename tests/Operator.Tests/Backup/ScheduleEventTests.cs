using Operator.Api;
using Xunit;
using static Operator.Tests.ScheduleHarness;

namespace Operator.Tests;

/// <summary>Tests the events that a StoreBackupSchedule emits.</summary>
public sealed class ScheduleEventTests
{
    [Fact]
    public void Each_created_finished_or_skipped_backup_emits_exactly_one_event()
    {
        var harness = new ScheduleHarness(Nightly());
        void ReconcileRepeatedly(string from)
        {
            for (var round = 0; round < 5; round++)
                harness.Reconcile(At(from).AddMinutes(round));
        }

        ReconcileRepeatedly("2026-11-23T10:00:00Z");
        Assert.Empty(harness.TakeEvents());
        ReconcileRepeatedly("2026-11-24T02:00:00Z");
        Assert.Equal(
            ["BackupCreated: created StoreBackup nightly-202611240200 for 2026-11-24 02:00:00Z"],
            harness.TakeEvents()
        );
        harness.Finish(StoreBackupStatus.Succeeded, At("2026-11-24T03:00:00Z"));
        ReconcileRepeatedly("2026-11-24T03:00:00Z");
        Assert.Equal(["BackupSucceeded: StoreBackup nightly-202611240200 succeeded"], harness.TakeEvents());
        ReconcileRepeatedly("2026-11-25T02:00:00Z");
        harness.TakeEvents();
        ReconcileRepeatedly("2026-11-26T02:00:00Z");
        Assert.StartsWith(
            "! BackupSkipped: the run at 2026-11-26 02:00:00Z",
            Assert.Single(harness.TakeEvents()),
            StringComparison.Ordinal
        );
        ReconcileRepeatedly("2026-11-27T02:00:00Z");
        Assert.StartsWith(
            "! BackupSkipped: the run at 2026-11-27 02:00:00Z",
            Assert.Single(harness.TakeEvents()),
            StringComparison.Ordinal
        );
        harness.Finish(StoreBackupStatus.Failed, At("2026-11-27T03:00:00Z"), "the disk is full");
        ReconcileRepeatedly("2026-11-27T03:00:00Z");
        Assert.Equal(
            ["! BackupFailed: StoreBackup nightly-202611250200 failed: the disk is full"],
            harness.TakeEvents()
        );
    }

    [Fact]
    public void A_backup_that_finished_before_status_recorded_it_still_emits_its_events()
    {
        var harness = new ScheduleHarness(Nightly());
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        harness.Backups.Add(
            Finished(
                harness.Decide(At("2026-11-24T02:00:03Z")).Create!,
                StoreBackupStatus.Succeeded,
                At("2026-11-24T02:01:00Z")
            )
        );
        harness.Reconcile(At("2026-11-24T02:05:00Z"));
        harness.Reconcile(At("2026-11-24T02:05:01Z"));
        Assert.Equal(
            [
                "BackupCreated: created StoreBackup nightly-202611240200 for 2026-11-24 02:00:00Z",
                "BackupSucceeded: StoreBackup nightly-202611240200 succeeded",
            ],
            harness.TakeEvents()
        );
    }

    [Fact]
    public void Missed_runs_and_errors_emit_one_event_that_is_not_repeated_while_they_persist()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(schedule with { Spec = schedule.Spec with { StartingDeadlineSeconds = 60 } });
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        for (var round = 0; round < 3; round++)
            harness.Reconcile(At("2026-11-24T09:00:00Z").AddMinutes(round));
        Assert.StartsWith(
            "! BackupMissed: the run at 2026-11-24 02:00:00Z",
            Assert.Single(harness.TakeEvents()),
            StringComparison.Ordinal
        );
        harness.Change(schedule.Spec with { Schedule = "61 2 * * *" });
        for (var round = 0; round < 3; round++)
            harness.Reconcile(At("2026-11-24T10:00:00Z").AddMinutes(round));
        Assert.StartsWith("! InvalidSchedule: ", Assert.Single(harness.TakeEvents()), StringComparison.Ordinal);
        harness.Change(schedule.Spec with { TimeZone = "Europe/Nowhere", Suspend = true });
        harness.Reconcile(At("2026-11-24T11:00:00Z"));
        Assert.StartsWith("Suspended: ", Assert.Single(harness.TakeEvents()), StringComparison.Ordinal);
        harness.Change(schedule.Spec);
        harness.Reconcile(At("2026-11-24T12:00:00Z"));
        Assert.Empty(harness.TakeEvents());
        for (var minute = 0; minute < 5; minute++)
            harness.Reject(
                At("2026-11-25T02:00:00Z").AddMinutes(minute),
                $"403 Forbidden: exceeded quota, {minute} used"
            );
        Assert.Matches(
            "^! BackupNotCreated: .*nightly-202611250200.*: 403 Forbidden: exceeded quota, 0 used$",
            Assert.Single(harness.TakeEvents())
        );
    }

    [Fact]
    public void An_event_refers_to_the_schedule_and_reaches_the_API_server()
    {
        using var simulation = new Simulation();
        simulation.Schedule("wrong", Scenario.Cluster, "61 * * * *", succeeded: 1);
        simulation.Run(TimeSpan.FromMinutes(7));
        simulation.SendEvents();
        var sent = Assert.Single(simulation.Table.List("events"));
        Assert.Equal(("Warning", "InvalidSchedule"), ((string?)sent["type"], (string?)sent["reason"]));
        var schedule = simulation.Table.Get("storebackupschedules", Simulation.Key("wrong"))!;
        Assert.Equal(
            ("StoreBackupSchedule", "wrong", (string?)schedule["metadata"]!["uid"]),
            (
                (string?)sent["regarding"]!["kind"],
                (string?)sent["regarding"]!["name"],
                (string?)sent["regarding"]!["uid"]
            )
        );
    }
}
