using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the status and next action of a StoreBackup.</summary>
public sealed class BackupRunTests
{
    static readonly DateTimeOffset Now = new(World.Now);
    static readonly AgentBackup Older = new("20261123T040000Z-ffffffff", 70, Now.AddHours(-6), 900, 290),
        Old = new("20261123T080000Z-00000002", 80, Now.AddHours(-2), 1000, 300),
        New = new("20261123T100000Z-00000001", 90, Now, 1100, 310);

    [Theory]
    [InlineData("no cluster", "StoreCluster orders does not exist")]
    [InlineData("no backups", "spec.backup")]
    [InlineData("not bootstrapped", "not bootstrapped")]
    [InlineData("no agents", "no backup agent")]
    public void A_pending_backup_reports_what_it_is_waiting_for(string scenario, string expected)
    {
        var bootstrapped = new World().Bootstrapped(3);
        var (cluster, agents) = scenario switch
        {
            "no cluster" => (null, Agents(Old)),
            "no backups" => (bootstrapped.Cluster(), Agents(Old)),
            "not bootstrapped" => (
                new World().TokenAssigned().Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster(),
                Agents(Old)
            ),
            _ => (Cluster(), new Dictionary<MemberName, AgentReport>()),
        };
        var backup = Backup(null) with { Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } } };
        var run = BackupRun.Decide(backup, cluster, agents, World.Now);
        Assert.Equal((StoreBackupStatus.Pending, null), (run.Status.Phase, run.RequestFrom));
        Assert.InRange(run.Status.Message!.Length, 1, 200);
        Assert.Contains(expected, run.Status.Message, StringComparison.Ordinal);
        var late = BackupRun
            .Decide(backup with { Status = run.Status }, cluster, agents, World.Now.AddSeconds(3600))
            .Status;
        // A bootstrap may wait for the user, so the timeout does not apply.
        if (scenario == "not bootstrapped")
        {
            Assert.Equal(run.Status, late);
            return;
        }

        // The backup must time out, because a schedule creates no new backup until the previous backup has finished.
        Assert.Equal((StoreBackupStatus.Failed, World.Now), (late.Phase, late.StartedAt));
        Assert.Contains(expected, late.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_backup_is_requested_only_after_status_records_the_start()
    {
        var first = BackupRun.Decide(Backup(null), Cluster(), Agents(Old), World.Now);
        Assert.Equal(
            (StoreBackupStatus.Running, Old.Id, "cafe", World.Now, null),
            (
                first.Status.Phase,
                first.Status.PreviousFullBackup,
                first.Status.ClusterId,
                first.Status.StartedAt,
                first.RequestFrom
            )
        );
        var second = BackupRun.Decide(Backup(first.Status), Cluster(), Agents(Old), World.Now.AddSeconds(1));
        Assert.Equal(new MemberName("orders", 2), second.RequestFrom);
    }

    /// <summary>
    /// If the backup were taken again, restoring a backup named "before-migration" would return the data from after the
    /// migration.
    /// </summary>
    [Fact]
    public void A_StoreBackup_that_Velero_restores_without_its_status_is_not_taken_again()
    {
        var backup = Backup(null);
        backup.Metadata.Labels = new Dictionary<string, string> { ["velero.io/restore-name"] = "monday" };
        var run = BackupRun.Decide(backup, Cluster(), Agents(Old), World.Now);
        Assert.Equal((StoreBackupStatus.Failed, null), (run.Status.Phase, run.RequestFrom));
        Assert.Contains("Velero", run.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_Velero_restore_label_is_preserved_when_a_StoreBackup_is_read()
    {
        const string backup = """
            {"apiVersion": "storecluster.io/v1beta1", "kind": "StoreBackup",
             "metadata": {"name": "b", "namespace": "shop", "labels": {"velero.io/restore-name": "monday"}},
             "spec": {"clusterRef": {"name": "orders"}}}
            """;
        using var text = JsonDocument.Parse(backup);
        Assert.True(Labels.IsRestoredByVelero(ObjectReader.Read<StoreBackup>(text.RootElement).Object!.Metadata));
    }

    [Fact]
    public void A_newer_full_backup_completes_the_StoreBackup()
    {
        var run = BackupRun.Decide(Backup(Running()), Cluster(), Agents(New), World.Now.AddSeconds(9));
        Assert.True(run.Status.IsFinished);
        Assert.Null(run.RequestFrom);
        Assert.Equal(
            (StoreBackupStatus.Succeeded, New.Id, 90, World.Now, 1100, 310, "s3://backups/", World.Now.AddSeconds(9)),
            (
                run.Status.Phase,
                run.Status.Id,
                run.Status.Revision,
                run.Status.Time,
                run.Status.Bytes,
                run.Status.StoredBytes,
                run.Status.Location,
                run.Status.CompletedAt
            )
        );
        Assert.Same(
            run.Status,
            BackupRun.Decide(Backup(run.Status), cluster: null, Agents(Old), World.Now.AddDays(1)).Status
        );
    }

    /// <summary>After a pod restart, the agent responds before it has listed the bucket.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_old_backup_does_not_count_even_if_the_agents_had_not_listed_the_target_at_first(int members)
    {
        var cluster = new World().Bootstrapped(members).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();
        Dictionary<MemberName, AgentReport> Reports(AgentBackup? full, int listed) =>
            Agents(full)
                .Take(members)
                .ToDictionary(
                    pair => pair.Key,
                    pair => pair.Key.Number <= listed ? pair.Value : new AgentReport { Location = "s3://backups/" }
                );
        var first = BackupRun.Decide(Backup(null), cluster, Reports(Old, listed: members / 2), World.Now);
        Assert.Equal((StoreBackupStatus.Pending, null), (first.Status.Phase, first.RequestFrom));
        var started = BackupRun
            .Decide(Backup(first.Status), cluster, Reports(Old, members), World.Now.AddSeconds(5))
            .Status;
        Assert.Equal((StoreBackupStatus.Running, Old.Id), (started.Phase, started.PreviousFullBackup));
        Assert.Equal(
            StoreBackupStatus.Running,
            BackupRun.Decide(Backup(started), cluster, Reports(Old, members), World.Now.AddSeconds(7)).Status.Phase
        );
    }

    [Fact]
    public void The_backup_times_out_with_the_cause_when_agents_cannot_list_the_target()
    {
        var failure = new AgentFailure(Now, "Denied", "access denied");
        var agents = Agents(null).ToDictionary(pair => pair.Key, _ => new AgentReport { LastFailure = failure });
        var first = BackupRun.Decide(Backup(null), Cluster(), agents, World.Now).Status;
        Assert.Equal(first, BackupRun.Decide(Backup(first), Cluster(), agents, World.Now.AddSeconds(3599)).Status);
        var last = BackupRun.Decide(Backup(first), Cluster(), agents, World.Now.AddSeconds(3600)).Status;
        Assert.Equal(StoreBackupStatus.Failed, last.Phase);
        Assert.Contains("access denied", last.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Deleting_the_latest_backup_does_not_make_the_previous_one_count_as_new()
    {
        Assert.Equal(
            StoreBackupStatus.Running,
            BackupRun.Decide(Backup(Running()), Cluster(), Agents(Older), World.Now.AddSeconds(9)).Status.Phase
        );
    }

    /// <summary>
    /// Once the clock is corrected, the agents ignore the backup whose timestamp is in the future and continue from the
    /// preceding backup.
    /// </summary>
    [Fact]
    public void After_a_clock_correction_only_a_new_backup_completes_the_StoreBackup()
    {
        var ahead = Old with { Id = "20261123T220000Z-00000003", Time = Now.AddHours(12) };
        var started = BackupRun.Decide(Backup(null), Cluster(), Agents(ahead), World.Now).Status;
        string? PhaseAfter(AgentBackup full) =>
            BackupRun.Decide(Backup(started), Cluster(), Agents(full), World.Now.AddSeconds(9)).Status.Phase;
        Assert.Equal(StoreBackupStatus.Running, PhaseAfter(Old));
        Assert.Equal(StoreBackupStatus.Succeeded, PhaseAfter(New));
    }

    [Fact]
    public void A_backup_fails_after_its_timeout_and_reports_the_cause()
    {
        var agents = Agents(Old)
            .ToDictionary(
                pair => pair.Key,
                pair => pair.Value with { LastFailure = new AgentFailure(Now, "Full", "the bucket is full") }
            );
        Assert.Equal(
            StoreBackupStatus.Running,
            BackupRun.Decide(Backup(Running()), Cluster(), agents, World.Now.AddSeconds(3599)).Status.Phase
        );
        var run = BackupRun.Decide(Backup(Running()), Cluster(), agents, World.Now.AddSeconds(3600));
        Assert.Equal(StoreBackupStatus.Failed, run.Status.Phase);
        Assert.Contains("the bucket is full", run.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_running_backup_does_not_report_an_earlier_failure()
    {
        var failure = new AgentFailure(Now.AddMinutes(-1), "Member", "authentication is required");
        var agents = Agents(Old).ToDictionary(pair => pair.Key, pair => pair.Value with { LastFailure = failure });
        var run = BackupRun.Decide(Backup(Running()), Cluster(), agents, World.Now.AddSeconds(5));
        Assert.DoesNotContain(failure.Message, run.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_running_backup_reports_an_agent_file_path_as_its_Secret_and_key()
    {
        var key = new BackupKeyReference { Name = "orders-key" };
        var cluster = new World()
            .Bootstrapped(3)
            .Spec(spec =>
                Scenario.BackedUp(spec, "backups") with
                {
                    Backup = Scenario.BackedUp(spec, "backups").Backup! with { EncryptionKeySecret = key },
                }
            )
            .Cluster();
        var agents = Agents(Old)
            .ToDictionary(
                pair => pair.Key,
                pair =>
                    pair.Value with
                    {
                        LastFailure = new AgentFailure(Now, "Misconfigured", "/etc/store/backup/key/key: invalid key"),
                    }
            );
        var started = BackupRun.Decide(Backup(null), cluster, agents, World.Now).Status;
        Assert.EndsWith(
            ": Secret orders-key, key key: invalid key",
            BackupRun.Decide(Backup(started), cluster, agents, World.Now).Status.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_first_backup_of_a_cluster_can_be_requested()
    {
        var started = BackupRun.Decide(Backup(null), Cluster(), Agents(null), World.Now).Status;
        Assert.Null(started.PreviousFullBackup);
        Assert.NotNull(BackupRun.Decide(Backup(started), Cluster(), Agents(null), World.Now).RequestFrom);
        Assert.Equal(
            StoreBackupStatus.Succeeded,
            BackupRun.Decide(Backup(started), Cluster(), Agents(Old), World.Now).Status.Phase
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Exactly_one_backup_is_taken_if_the_operator_crashes_at_any_write()
    {
        for (var write = 0; write < 4; write++)
        {
            foreach (var before in new[] { true, false })
            {
                using var simulation = new Simulation();
                simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
                var started = simulation.Writes.Writes.Count;
                if (write < 3)
                    simulation.Writes.CrashAt = (started + write, before);
                simulation.Backup("now", Scenario.Cluster);
                simulation.RunUntil(
                    () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
                    TimeSpan.FromMinutes(2),
                    () => $"{simulation.Backup("now").Status}"
                );
                Assert.EndsWith("-00000001", simulation.Backup("now").Status!.Id, StringComparison.Ordinal);
                simulation.Run(TimeSpan.FromMinutes(2));
                Assert.Equal(2, simulation.Store.Backups.FullBackupCount);
                Assert.Equal(write < 3 ? 1 : 0, simulation.Crashes);
            }
        }
    }

    /// <summary>
    /// The simulated agent rejects plaintext requests and accepts the same client certificates as its member.
    /// </summary>
    [Fact]
    public void With_TLS_the_operator_presents_its_certificate_when_it_requests_a_backup()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Backup("now", Scenario.Cluster);
        simulation.RunUntil(
            () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
            TimeSpan.FromMinutes(2),
            () => $"{simulation.Backup("now").Status}"
        );
        Assert.Equal(2, simulation.Store.Backups.FullBackupCount);
    }

    [Fact]
    public void A_failed_backup_request_is_reported_once_and_succeeds_after_the_cause_is_fixed()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Table.Forbidden.Add("GET secrets");
        simulation.Backup("now", Scenario.Cluster);
        simulation.Run(TimeSpan.FromSeconds(20));
        Assert.Contains("403 Forbidden", simulation.Backup("now").Status!.Message, StringComparison.Ordinal);
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromSeconds(20));
        Assert.DoesNotContain(simulation.Writes.Writes.Skip(writes), write =>
            write.Contains("storebackup", StringComparison.Ordinal)
        );
        simulation.Table.Forbidden.Clear();
        simulation.RunUntil(
            () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
            TimeSpan.FromMinutes(2),
            () => $"{simulation.Backup("now").Status}"
        );
    }

    [Theory]
    [InlineData(false, null, StoreBackupStatus.Running)]
    [InlineData(true, null, StoreBackupStatus.Succeeded)]
    [InlineData(true, "the hash differs", StoreBackupStatus.Failed)]
    public void A_backup_that_requests_a_verification_gets_its_result(bool isOfNewBackup, string? problem, string phase)
    {
        var agents = Agents(New);
        var active = new MemberName("orders", 2);
        var result = new AgentVerification(New.Time, TimeSpan.Zero, New.Revision, problem)
        {
            FullBackup = isOfNewBackup ? New.Id : Old.Id,
        };
        agents[active] = agents[active] with { LastVerification = result };
        var backup = Backup(Running());
        var run = BackupRun.Decide(
            backup with
            {
                Spec = backup.Spec with { Verify = true },
            },
            Cluster(),
            agents,
            World.Now
        );
        Assert.Equal((phase, New.Id), (run.Status.Phase, run.Status.Id));
    }

    [Fact]
    public void A_backup_succeeds_only_once_most_agents_report_its_hold()
    {
        var running = Running();
        var agents = Agents(New).ToDictionary(pair => pair.Key, pair => pair.Value with { Holds = [] });
        foreach (var (number, phase) in new[] { (2, StoreBackupStatus.Running), (3, StoreBackupStatus.Succeeded) })
        {
            var member = new MemberName("orders", number);
            agents[member] = agents[member] with { Holds = [new(running.Hold!, New)] };
            Assert.Equal(phase, BackupRun.Decide(Backup(running), Cluster(), agents, World.Now).Status.Phase);
        }
    }

    [Fact]
    public void A_backup_that_only_the_active_agent_reports_yet_does_not_satisfy_a_later_request()
    {
        var (agents, active) = (Agents(Old), new MemberName("orders", 2));
        agents[active] = Agents(New)[active];
        var waiting = BackupRun.Decide(Backup(null), Cluster(), agents, World.Now).Status;
        var started = BackupRun.Decide(Backup(waiting), Cluster(), Agents(New), World.Now.AddMinutes(1)).Status;
        Assert.Equal((StoreBackupStatus.Running, New.Id), (started.Phase, started.PreviousFullBackup));
    }

    [Fact]
    public void A_copy_of_a_StoreBackup_cannot_release_the_hold_of_the_original()
    {
        var backup = Backup(null);
        backup.Metadata.Uid = "original";
        backup = backup with { Status = BackupRun.Decide(backup, Cluster(), Agents(Old), World.Now).Status };
        Assert.Equal(["now.original"], HeldBackups.Of(backup).Names);
        backup.Metadata.Uid = "copy";
        Assert.Empty(HeldBackups.Of(backup).Names);
    }

    static StoreBackup Backup(StoreBackupStatus? status) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = "now", NamespaceProperty = World.Namespace },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
            Status = status,
        };

    static StoreBackupStatus Running() => BackupRun.Decide(Backup(null), Cluster(), Agents(Old), World.Now).Status;

    static StoreCluster Cluster() =>
        new World().Bootstrapped(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();

    static Dictionary<MemberName, AgentReport> Agents(AgentBackup? full) =>
        Enumerable
            .Range(1, 3)
            .ToDictionary(
                number => new MemberName("orders", number),
                number => new AgentReport
                {
                    Location = "s3://backups/",
                    ClusterId = "cafe",
                    Active = number == 2,
                    LastFull = full,
                }
            );
}
