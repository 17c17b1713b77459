using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Xunit;
using static Operator.Tests.ScheduleHarness;

namespace Operator.Tests;

/// <summary>
/// Tests which StoreBackups a schedule creates and deletes, and the status that it reports. By default, the schedule
/// runs every night at 02:00.
/// </summary>
public sealed class ScheduleRunTests
{
    static readonly TimeZoneInfo Lisbon = TimeZoneInfo.FindSystemTimeZoneById("Europe/Lisbon");

    [Theory]
    [InlineData("0 2 * * *", "UTC", "2026-11-23T10:00:00Z", "2026-11-24T02:00:00Z")]
    [InlineData("0 2 * * *", "Europe/Lisbon", "2026-07-23T10:00:00Z", "2026-07-24T01:00:00Z")]
    // On March 29, 2026, clocks move forward from 01:00 to 02:00, so the 01:30 run starts at 02:00 (01:00 UTC).
    [InlineData("30 1 * * *", "Europe/Lisbon", "2026-03-28T12:00:00Z", "2026-03-29T01:00:00Z")]
    [InlineData("30 1 * * *", "Europe/Lisbon", "2026-03-29T01:00:00Z", "2026-03-30T00:30:00Z")]
    // On October 25, 2026, clocks move back from 02:00 to 01:00, so 01:30 occurs twice (00:30 and 01:30 UTC). The
    // schedule runs only once.
    [InlineData("30 1 * * *", "Europe/Lisbon", "2026-10-24T12:00:00Z", "2026-10-25T00:30:00Z")]
    [InlineData("30 1 * * *", "Europe/Lisbon", "2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z")]
    // An hourly schedule runs in both occurrences of the repeated hour.
    [InlineData("30 * * * *", "Europe/Lisbon", "2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z")]
    [InlineData("@weekly", "UTC", "2026-11-23T10:00:00Z", "2026-11-29T00:00:00Z")]
    public void Status_reports_the_next_scheduled_time(string cron, string zone, string now, string next)
    {
        var schedule = Nightly(cron) with
        {
            Metadata = new V1ObjectMeta
            {
                Name = "nightly",
                NamespaceProperty = World.Namespace,
                Uid = "uid",
                CreationTimestamp = At(now),
            },
        };
        Assert.Equal(
            At(next),
            ScheduleRun
                .Decide(schedule, BackedUp, TimeZoneInfo.FindSystemTimeZoneById(zone), [], At(now))
                .Status.NextScheduleTime
        );
    }

    [Fact]
    public void A_night_with_a_daylight_saving_time_change_has_exactly_one_backup()
    {
        foreach (
            var (from, until) in new[]
            {
                ("2026-03-28T00:00:00Z", "2026-03-31T00:00:00Z"),
                ("2026-10-24T00:00:00Z", "2026-10-27T00:00:00Z"),
            }
        )
        {
            var harness = new ScheduleHarness(Nightly("30 1 * * *", created: from), Lisbon);
            for (var now = At(from); now < At(until); now = now.AddMinutes(1))
                harness.Reconcile(now, StoreBackupStatus.Succeeded);
            Assert.Equal(3, harness.Created.Count);
        }
    }

    [Fact]
    public void A_due_run_creates_a_StoreBackup_named_after_the_scheduled_time()
    {
        var harness = new ScheduleHarness(Nightly());
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        Assert.Empty(harness.Created);
        var run = harness.Reconcile(At("2026-11-24T02:00:03Z"));
        Assert.Equal(["nightly-202611240200"], harness.Created);
        Assert.Equal(("orders", 1800), (run.Create!.Spec.Cluster, run.Create.Spec.TimeoutSeconds));
        var owner = Assert.Single(run.Create.Metadata.OwnerReferences);
        Assert.Equal(
            ("StoreBackupSchedule", "nightly", "uid", true),
            (owner.Kind, owner.Name, owner.Uid, owner.Controller)
        );
        Assert.Equal(
            (At("2026-11-24T02:00:00Z"), At("2026-11-25T02:00:00Z")),
            (run.Status.LastScheduleTime, run.Status.NextScheduleTime)
        );
        Assert.Equal(["nightly-202611240200"], run.Status.Active!);
        harness.Reconcile(At("2026-11-24T02:00:04Z"));
        harness.Reconcile(At("2026-11-24T02:00:59Z"));
        Assert.Single(harness.Created);
    }

    [Fact]
    public void A_crash_before_the_status_update_retries_the_backup_under_the_same_name()
    {
        var harness = new ScheduleHarness(Nightly());
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        var first = harness.Decide(At("2026-11-24T02:00:03Z")).Create!;
        Assert.Equal(first.Metadata.Name, harness.Decide(At("2026-11-24T02:05:00Z")).Create!.Metadata.Name);
        harness.Backups.Add(first);
        var after = harness.Decide(At("2026-11-24T02:05:00Z"));
        Assert.Null(after.Create);
        Assert.Equal(At("2026-11-24T02:00:00Z"), after.Status.ProcessedUntil);
    }

    [Theory]
    [InlineData(null, "nightly-202611270200")]
    [InlineData(36000, "nightly-202611270200")]
    [InlineData(3600, null)]
    public void Only_the_latest_missed_run_is_started_and_only_within_the_deadline(int? deadline, string? created)
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(
            schedule with
            {
                Spec = schedule.Spec with { StartingDeadlineSeconds = deadline },
            }
        );
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        var run = harness.Reconcile(At("2026-11-27T09:00:00Z"));
        harness.Reconcile(At("2026-11-27T09:00:01Z"));
        Assert.Equal(created is null ? [] : [created], harness.Created);
        Assert.Equal(created is null ? "BackupMissed" : "Scheduled", Assert.Single(run.Status.Conditions!).Reason);
        Assert.Equal(At("2026-11-28T02:00:00Z"), run.Status.NextScheduleTime);
    }

    [Fact]
    public void A_run_is_skipped_while_a_backup_is_in_progress_and_reported_until_the_next_run()
    {
        var harness = new ScheduleHarness(Nightly());
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        harness.Reconcile(At("2026-11-24T02:00:00Z"));
        harness.Reconcile(At("2026-11-25T02:00:00Z"));
        Assert.Single(harness.Created);
        Assert.Equal("BackupSkipped", harness.Condition.Reason);
        Assert.Contains(
            "nightly-202611240200 is still in progress",
            harness.Condition.Message,
            StringComparison.Ordinal
        );
        harness.Finish(StoreBackupStatus.Succeeded, At("2026-11-25T03:00:00Z"));
        var run = harness.Reconcile(At("2026-11-25T03:00:01Z"));
        Assert.Equal(
            ("BackupSkipped", At("2026-11-25T03:00:00Z"), null),
            (harness.Condition.Reason, run.Status.LastSuccessfulTime, run.Status.Active)
        );
        harness.Reconcile(At("2026-11-26T02:00:00Z"));
        Assert.Equal(("Scheduled", 2), (harness.Condition.Reason, harness.Created.Count));
    }

    [Fact]
    public void A_clock_that_moves_backward_does_not_create_duplicate_backups()
    {
        var harness = new ScheduleHarness(Nightly("* * * * *"));
        for (var second = 0; second < 300; second += 10)
            harness.Reconcile(At("2026-11-23T10:00:00Z").AddSeconds(second), StoreBackupStatus.Succeeded);
        Assert.Equal(4, harness.Created.Count);
        for (var second = 0; second < 290; second += 10)
            harness.Reconcile(At("2026-11-23T10:00:00Z").AddSeconds(second), StoreBackupStatus.Succeeded);
        Assert.Equal(4, harness.Created.Count);
        harness.Reconcile(At("2026-11-23T10:05:00Z"));
        Assert.Equal(5, harness.Created.Distinct().Count());
    }

    [Fact]
    public void A_clock_that_was_years_ahead_does_not_block_the_schedule_after_it_is_corrected()
    {
        var harness = new ScheduleHarness(Nightly());
        for (var round = 0; round < 2; round++)
            harness.Reconcile(At("2031-01-01T10:00:00Z"), StoreBackupStatus.Succeeded);
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        Assert.Equal(["nightly-203101010200"], harness.Created);
        harness.Created.Clear();
        harness.Reconcile(At("2026-11-24T02:00:00Z"));
        Assert.Equal(["nightly-202611240200"], harness.Created);
    }

    [Fact]
    public void An_immediate_schedule_creates_its_first_backup_right_away_and_only_once()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(schedule with { Spec = schedule.Spec with { Immediate = true } });
        harness.Reconcile(At("2026-11-23T10:00:05Z"), StoreBackupStatus.Succeeded);
        harness.Reconcile(At("2026-11-23T10:00:06Z"));
        harness.Reconcile(At("2026-11-23T18:00:06Z"));
        Assert.Equal(["nightly-202611231000"], harness.Created);
    }

    [Fact]
    public void A_suspended_schedule_creates_no_backups_and_does_not_catch_up_when_resumed()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(schedule);
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        harness.Change(schedule.Spec with { Suspend = true });
        Assert.Equal(
            (null, "Suspended"),
            (harness.Reconcile(At("2026-11-23T11:00:00Z")).Status.NextScheduleTime, harness.Condition.Reason)
        );
        harness.Reconcile(At("2026-11-24T03:00:00Z"));
        harness.Change(schedule.Spec);
        harness.Reconcile(At("2026-11-24T09:00:00Z"));
        harness.Reconcile(At("2026-11-24T09:00:01Z"));
        Assert.Empty(harness.Created);
        harness.Reconcile(At("2026-11-25T02:00:00Z"));
        Assert.Equal(["nightly-202611250200"], harness.Created);
    }

    [Fact]
    public void An_immediate_backup_created_before_a_crash_is_not_repeated_after_a_suspension()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(schedule with { Spec = schedule.Spec with { Immediate = true } });
        harness.Backups.Add(harness.Decide(At("2026-11-23T10:00:05Z")).Create!);
        harness.Change(schedule.Spec with { Immediate = true, Suspend = true });
        Assert.Equal(At("2026-11-23T10:00:00Z"), harness.Reconcile(At("2026-11-23T10:10:00Z")).Status.LastScheduleTime);
        harness.Backups.Clear();
        harness.Change(schedule.Spec with { Immediate = true });
        harness.Reconcile(At("2026-11-23T12:00:00Z"));
        harness.Reconcile(At("2026-11-23T12:00:01Z"));
        Assert.Empty(harness.Created);
        harness.Reconcile(At("2026-11-24T02:00:00Z"));
        Assert.Equal(["nightly-202611240200"], harness.Created);
    }

    [Theory]
    [InlineData(true, "0 2 * * *")]
    [InlineData(false, "61 2 * * *")]
    public void A_schedule_that_was_created_suspended_or_invalid_does_not_catch_up_on_missed_runs(
        bool suspended,
        string cron
    )
    {
        foreach (var immediate in new[] { false, true })
        {
            var schedule = Nightly(cron);
            var valid = schedule.Spec with
            {
                Schedule = "0 2 * * *",
                Immediate = immediate,
                StartingDeadlineSeconds = 600,
            };
            var harness = new ScheduleHarness(
                schedule with
                {
                    Spec = valid with { Schedule = cron, Suspend = suspended },
                }
            );
            harness.Reconcile(At("2026-11-23T10:00:05Z"));
            harness.Reconcile(At("2026-11-25T01:00:00Z"));
            harness.Change(valid);
            for (var second = 0; second < 3; second++)
                harness.Reconcile(At("2026-11-25T02:03:00Z").AddSeconds(second), StoreBackupStatus.Succeeded);
            Assert.Equal(immediate ? ["nightly-202611250203"] : [], harness.Created);
        }
    }

    [Fact]
    public void A_changed_schedule_applies_only_from_the_time_of_the_change()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(schedule);
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        harness.Change(schedule.Spec with { Schedule = "0 9 * * *" });
        harness.Reconcile(At("2026-11-23T12:00:00Z"));
        harness.Reconcile(At("2026-11-24T08:00:00Z"));
        Assert.Empty(harness.Created);
        harness.Reconcile(At("2026-11-24T09:00:00Z"));
        Assert.Equal(["nightly-202611240900"], harness.Created);
    }

    [Theory]
    [InlineData("61 2 * * *", "UTC", "InvalidSchedule", "between 0 and 59")]
    [InlineData("H 2 * * *", "UTC", "InvalidSchedule", "H")]
    [InlineData("0 0 31 2 *", "UTC", "InvalidSchedule", "never matches")]
    [InlineData("0 2 * * *", "Europe/Nowhere", "InvalidSchedule", "Europe/Nowhere")]
    public void An_invalid_schedule_reports_the_error_and_creates_no_backup(
        string cron,
        string zone,
        string reason,
        string expected
    )
    {
        var known = TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found) ? found : null;
        var schedule = Nightly(cron);
        var run = ScheduleRun.Decide(
            schedule with
            {
                Spec = schedule.Spec with { TimeZone = zone, Immediate = true },
            },
            BackedUp,
            known,
            [],
            At("2026-11-23T10:00:00Z")
        );
        Assert.Equal((null, null), (run.Create, run.Status.NextScheduleTime));
        Assert.Equal(
            [("Scheduled", "False", reason), ("Stalled", "True", reason)],
            run.Status.Conditions!.Select(condition => (condition.Type, condition.Status, condition.Reason))
        );
        Assert.All(run.Status.Conditions!, condition =>
            Assert.Contains(expected, condition.Message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_schedule_reports_a_missing_StoreCluster_and_resumes_once_it_exists()
    {
        var harness = new ScheduleHarness(Nightly()) { Cluster = null };
        Assert.NotNull(harness.Reconcile(At("2026-11-23T10:00:00Z")).RequeueAfter);
        Assert.Equal(("False", "NothingToBackUp"), (harness.Condition.Status, harness.Condition.Reason));
        Assert.Matches("StoreCluster orders .*not exist", harness.Condition.Message);
        harness.Cluster = new World().Cluster();
        harness.Reconcile(At("2026-11-24T02:00:01Z"));
        Assert.Contains("spec.backup", harness.Condition.Message, StringComparison.Ordinal);
        Assert.Empty(harness.Created);
        harness.Cluster = BackedUp;
        harness.Reconcile(At("2026-11-24T10:00:00Z"));
        Assert.Equal(("True", "Scheduled"), (harness.Condition.Status, harness.Condition.Reason));
        harness.Reconcile(At("2026-11-25T02:00:01Z"));
        Assert.Equal(["nightly-202611250200"], harness.Created);
    }

    [Fact]
    public void An_invalid_schedule_resumes_after_it_is_corrected()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(schedule with { Spec = schedule.Spec with { Schedule = "61 2 * * *" } });
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        harness.Change(schedule.Spec);
        harness.Reconcile(At("2026-11-23T11:00:00Z"));
        Assert.Equal("Scheduled", harness.Condition.Reason);
        harness.Reconcile(At("2026-11-24T02:00:00Z"));
        Assert.Single(harness.Created);
    }

    [Fact]
    public void Finished_backups_beyond_the_history_limit_of_their_phase_are_deleted_oldest_first()
    {
        var schedule = Nightly(created: "2026-11-20T10:00:00Z");
        var harness = new ScheduleHarness(
            schedule with
            {
                Spec = schedule.Spec with
                {
                    HistoryLimit = new BackupHistorySpec { Succeeded = 2, Failed = 1 },
                },
            }
        );
        harness.Reconcile(At("2026-11-20T10:00:00Z"));
        for (var day = 21; day <= 26; day++)
            harness.Reconcile(
                At($"2026-11-{day}T02:00:00Z"),
                day % 3 == 0 ? StoreBackupStatus.Failed : StoreBackupStatus.Succeeded
            );
        for (var round = 1; round < 9; round++)
        {
            var run = harness.Reconcile(At("2026-11-26T03:00:00Z").AddSeconds(round));
            Assert.Equal(run.Delete is not null, run.RequeueAfter == TimeSpan.Zero);
        }

        Assert.Equal(
            ["nightly-202611240200", "nightly-202611250200", "nightly-202611260200"],
            harness.Backups.Select(backup => backup.Metadata.Name)
        );
        Assert.Null(harness.Decide(At("2026-11-26T03:00:10Z")).Delete);
    }

    [Fact]
    public void A_backup_is_not_deleted_before_status_records_its_scheduled_time()
    {
        var schedule = Nightly();
        var harness = new ScheduleHarness(
            schedule with
            {
                Spec = schedule.Spec with { HistoryLimit = new BackupHistorySpec { Succeeded = 0 } },
            }
        );
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        harness.Backups.Add(
            Finished(
                harness.Decide(At("2026-11-24T02:00:00Z")).Create!,
                StoreBackupStatus.Succeeded,
                At("2026-11-24T02:00:00Z")
            )
        );
        var run = harness.Decide(At("2026-11-24T02:00:10Z"));
        Assert.Equal((null, null, At("2026-11-24T02:00:00Z")), (run.Create, run.Delete, run.Status.ProcessedUntil));
        harness.Reconcile(At("2026-11-24T02:00:10Z"));
        Assert.Equal("nightly-202611240200", harness.Decide(At("2026-11-24T02:00:11Z")).Delete?.Metadata.Name);
    }

    [Fact]
    public void Status_does_not_change_between_runs()
    {
        var harness = new ScheduleHarness(Nightly());
        harness.Reconcile(At("2026-11-23T10:00:00Z"));
        var settled = harness.Reconcile(At("2026-11-23T10:00:01Z"));
        for (var minute = 1; minute < 900; minute += 7)
        {
            var again = harness.Decide(At("2026-11-23T10:00:01Z").AddMinutes(minute));
            Assert.Equal(k8s.KubernetesJson.Serialize(settled.Status), k8s.KubernetesJson.Serialize(again.Status));
            Assert.InRange(again.RequeueAfter!.Value, TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1));
        }
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_backup_that_a_quota_blocked_for_a_long_time_is_created_within_30_seconds_once_allowed()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Table.Forbidden.Add("POST storebackups");
        simulation.Schedule("hourly", Scenario.Cluster, $"{simulation.Now.AddMinutes(1).Minute} * * * *", succeeded: 1);
        simulation.Run(TimeSpan.FromMinutes(20));
        Assert.Empty(simulation.Table.List("storebackups"));
        simulation.Table.Forbidden.Clear();
        simulation.RunUntil(
            () => simulation.Table.List("storebackups").Count == 1,
            TimeSpan.FromSeconds(31),
            () => "no StoreBackup was created"
        );
    }

    [Fact]
    public void An_existing_StoreBackup_with_the_same_name_does_not_count_as_the_scheduled_backup()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        var due = simulation.Now.AddMinutes(2);
        var name = $"hourly-{due:yyyyMMddHHmm}";
        simulation.Backup(name, Scenario.Cluster);
        simulation.Schedule("hourly", Scenario.Cluster, $"{due.Minute} * * * *", succeeded: 1);
        simulation.Run(TimeSpan.FromMinutes(4));
        var schedule = simulation.Table.Get("storebackupschedules", Simulation.Key("hourly"))!;
        Assert.Contains("\"BackupNotCreated\"", schedule.ToJsonString(), StringComparison.Ordinal);
        simulation.SendEvents();
        Assert.DoesNotContain(simulation.Table.List("events"), sent => (string?)sent["reason"] == "BackupCreated");
        simulation.Delete("storebackups", name);
        simulation.RunUntil(
            () => simulation.Table.Get("storebackups", Simulation.Key(name)) is not null,
            TimeSpan.FromSeconds(31),
            () => "no StoreBackup was created"
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_failed_deletion_is_reported_and_does_not_block_new_backups()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Table.Forbidden.Add("DELETE storebackups");
        simulation.Schedule("often", Scenario.Cluster, "*/5 * * * *", succeeded: 1);
        string ConditionJson() =>
            simulation.Table.Get("storebackupschedules", Simulation.Key("often"))!["status"]!["conditions"]![
                0
            ]!.ToJsonString();
        simulation.RunUntil(
            () => simulation.Table.List("storebackups").Count == 3,
            TimeSpan.FromMinutes(16),
            ConditionJson
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Contains("\"BackupNotDeleted\"", ConditionJson(), StringComparison.Ordinal);
        Assert.Contains("403 Forbidden", ConditionJson(), StringComparison.Ordinal);
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.DoesNotContain(simulation.Writes.Writes.Skip(writes), write =>
            write.Contains("storebackup", StringComparison.Ordinal)
        );
        simulation.SendEvents();
        Assert.Single(simulation.Table.List("events"), sent => (string?)sent["reason"] == "BackupNotDeleted");
        simulation.Table.Forbidden.Clear();
        simulation.Run(TimeSpan.FromSeconds(31));
        Assert.Single(simulation.Table.List("storebackups"));
        Assert.Contains("\"Scheduled\"", ConditionJson(), StringComparison.Ordinal);
    }

    [Fact]
    [Soak(Shard.OperatorCrashesC)]
    public void The_same_backups_are_taken_if_the_operator_crashes_at_any_write()
    {
        var expected = RunSchedule(crash: null, out var writes);
        Assert.Equal(3, expected.Count);
        for (var write = 0; write < writes; write++)
        {
            foreach (var before in new[] { true, false })
                Assert.Equal(expected, RunSchedule((write, before), out _));
        }
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Two_operators_with_lagging_watches_create_one_backup_per_scheduled_time(int seed)
    {
        using var simulation = new Simulation(seed, WatchMode.Lagging, operators: 2);
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        while (simulation.Now.Second != 10)
            simulation.Run(TimeSpan.FromSeconds(1));
        simulation.Schedule("minutely", Scenario.Cluster, "* * * * *", succeeded: 100);
        simulation.Run(TimeSpan.FromSeconds(265));
        var created = simulation.Table.List("storebackups");
        Assert.Equal(4, created.Count);
        Assert.All(created, backup => Assert.Equal(StoreBackupStatus.Succeeded, (string?)backup["status"]?["phase"]));
        // The only additional backup is the initial full backup that the agents take automatically.
        Assert.Equal(1 + created.Count, simulation.Store.Backups.FullBackupCount);
    }

    /// <summary>
    /// Runs a schedule for about three minutes. The schedule creates a backup every minute and retains two backups.
    /// </summary>
    /// <param name="crash">The write at which the operator crashes, counted from the creation of the schedule.</param>
    /// <param name="writes">The number of writes since the creation of the schedule.</param>
    /// <returns>The remaining StoreBackups, followed by the number of full backups taken.</returns>
    static IReadOnlyList<string> RunSchedule((int Write, bool Before)? crash, out int writes)
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        while (simulation.Now.Second != 10)
            simulation.Run(TimeSpan.FromSeconds(1));
        var writesBefore = simulation.Writes.Writes.Count;
        if (crash is { } at)
            simulation.Writes.CrashAt = (writesBefore + at.Write, at.Before);
        simulation.Schedule("minutely", Scenario.Cluster, "* * * * *", succeeded: 2);
        simulation.Run(TimeSpan.FromSeconds(200));
        writes = simulation.Writes.Writes.Count - writesBefore;
        Assert.Equal(crash is null ? 0 : 1, simulation.Crashes);
        return
        [
            .. simulation
                .Table.List("storebackups")
                .Select(item => $"{item["metadata"]!["name"]} {item["status"]?["phase"]}"),
            $"{simulation.Store.Backups.FullBackupCount} taken",
        ];
    }
}
