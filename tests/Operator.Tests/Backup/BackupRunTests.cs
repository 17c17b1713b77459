using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>What a StoreBackup says and does next.</summary>
public sealed class BackupRunTests
{
    static readonly DateTimeOffset Now = new(World.Now);
    static readonly AgentBackup Older = new("20261123T040000Z-ffffffff", 70, Now.AddHours(-6), 900, 290),
        Old = new("20261123T080000Z-00000002", 80, Now.AddHours(-2), 1000, 300),
        New = new("20261123T100000Z-00000001", 90, Now, 1100, 310);

    [Theory]
    [InlineData("no cluster", "there is no StoreCluster orders")]
    [InlineData("no backups", "has no spec.backup")]
    [InlineData("not formed", "has not formed yet")]
    [InlineData("no agents", "no backup agent")]
    public void What_it_waits_for_is_said(string situation, string words)
    {
        var formed = new World().Formed(3);
        var (cluster, agents) = situation switch
        {
            "no cluster" => (null, Agents(Old)),
            "no backups" => (formed.Cluster(), Agents(Old)),
            "not formed" => (
                new World().Named().Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster(),
                Agents(Old)
            ),
            _ => (Cluster(), new Dictionary<MemberName, AgentReport>()),
        };
        var backup = Backup(null) with { Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } } };
        var run = BackupRun.Decide(backup, cluster, agents, World.Now);
        Assert.Equal((StoreBackupStatus.Pending, null), (run.Status.Phase, run.Ask));
        Assert.InRange(run.Status.Message!.Length, 1, 200);
        Assert.Contains(words, run.Status.Message, StringComparison.Ordinal);
        var late = BackupRun
            .Decide(backup with { Status = run.Status }, cluster, agents, World.Now.AddSeconds(3600))
            .Status;
        // It may follow an etcd for days before it forms.
        if (situation == "not formed")
        {
            Assert.Equal(run.Status, late);
            return;
        }

        // A schedule takes no other one before this has ended.
        Assert.Equal((StoreBackupStatus.Failed, World.Now), (late.Phase, late.StartedAt));
        Assert.Contains(words, late.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Nobody_is_asked_before_status_says_what_for()
    {
        var first = BackupRun.Decide(Backup(null), Cluster(), Agents(Old), World.Now);
        Assert.Equal(
            (StoreBackupStatus.Running, Old.Id, "cafe", World.Now, null),
            (first.Status.Phase, first.Status.After, first.Status.ClusterId, first.Status.StartedAt, first.Ask)
        );
        var second = BackupRun.Decide(Backup(first.Status), Cluster(), Agents(Old), World.Now.AddSeconds(1));
        Assert.Equal(new MemberName("orders", 2), second.Ask);
    }

    /// <summary>Whoever goes back to "before the migration" by name would get the state after it.</summary>
    [Fact]
    public void One_that_Velero_brings_back_without_its_status_is_not_taken_anew_under_its_name()
    {
        var backup = Backup(null);
        backup.Metadata.Labels = new Dictionary<string, string> { ["velero.io/restore-name"] = "monday" };
        var run = BackupRun.Decide(backup, Cluster(), Agents(Old), World.Now);
        Assert.Equal((StoreBackupStatus.Failed, null), (run.Status.Phase, run.Ask));
        Assert.Contains("restore it by time or revision", run.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_Velero_has_brought_back_is_known_when_it_is_read()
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
    public void A_newer_full_backup_is_it()
    {
        var run = BackupRun.Decide(Backup(Running()), Cluster(), Agents(New), World.Now.AddSeconds(9));
        Assert.True(run.Status.Ended);
        Assert.Null(run.Ask);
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

    /// <summary>A pod has restarted, and its agent answers before it has listed the bucket.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_old_backup_is_not_it_though_no_agent_had_looked_when_it_was_asked_for(int members)
    {
        var cluster = new World().Formed(members).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();
        Dictionary<MemberName, AgentReport> Of(AgentBackup? full, int looked) =>
            Agents(full)
                .Take(members)
                .ToDictionary(
                    pair => pair.Key,
                    pair => pair.Key.Number <= looked ? pair.Value : new AgentReport { Location = "s3://backups/" }
                );
        var first = BackupRun.Decide(Backup(null), cluster, Of(Old, looked: members / 2), World.Now);
        Assert.Equal((StoreBackupStatus.Pending, null), (first.Status.Phase, first.Ask));
        var begun = BackupRun.Decide(Backup(first.Status), cluster, Of(Old, members), World.Now.AddSeconds(5)).Status;
        Assert.Equal((StoreBackupStatus.Running, Old.Id), (begun.Phase, begun.After));
        Assert.Equal(
            StoreBackupStatus.Running,
            BackupRun.Decide(Backup(begun), cluster, Of(Old, members), World.Now.AddSeconds(7)).Status.Phase
        );
    }

    [Fact]
    public void When_agents_cannot_look_it_fails_after_its_time_and_says_why()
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
    public void When_the_newest_one_is_deleted_the_one_before_it_is_no_new_one()
    {
        Assert.Equal(
            StoreBackupStatus.Running,
            BackupRun.Decide(Backup(Running()), Cluster(), Agents(Older), World.Now.AddSeconds(9)).Status.Phase
        );
    }

    /// <summary>Then agents no longer count the one of the future, and go on from what is before it.</summary>
    [Fact]
    public void After_a_clock_was_ahead_the_next_backup_is_it_and_not_the_last_before()
    {
        var ahead = Old with { Id = "20261123T220000Z-00000003", Time = Now.AddHours(12) };
        var begun = BackupRun.Decide(Backup(null), Cluster(), Agents(ahead), World.Now).Status;
        string? Then(AgentBackup full) =>
            BackupRun.Decide(Backup(begun), Cluster(), Agents(full), World.Now.AddSeconds(9)).Status.Phase;
        Assert.Equal(StoreBackupStatus.Running, Then(Old));
        Assert.Equal(StoreBackupStatus.Succeeded, Then(New));
    }

    [Fact]
    public void After_its_time_it_has_failed_and_says_why()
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
    public void An_agents_file_is_told_as_its_Secret_while_it_is_waited_for()
    {
        var key = new BackupKeyReference { Name = "orders-key" };
        var cluster = new World()
            .Formed(3)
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
                        LastFailure = new AgentFailure(Now, "Misconfigured", "/etc/store/backup/key/key: it is no key"),
                    }
            );
        var started = BackupRun.Decide(Backup(null), cluster, agents, World.Now).Status;
        Assert.EndsWith(
            ": Secret orders-key, key key: it is no key",
            BackupRun.Decide(Backup(started), cluster, agents, World.Now).Status.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_first_of_all_backups_can_be_asked_for()
    {
        var started = BackupRun.Decide(Backup(null), Cluster(), Agents(null), World.Now).Status;
        Assert.Null(started.After);
        Assert.NotNull(BackupRun.Decide(Backup(started), Cluster(), Agents(null), World.Now).Ask);
        Assert.Equal(
            StoreBackupStatus.Succeeded,
            BackupRun.Decide(Backup(started), Cluster(), Agents(Old), World.Now).Status.Phase
        );
    }

    [Fact]
    public void An_operator_that_dies_at_any_write_has_one_backup_taken()
    {
        for (var write = 0; write < 4; write++)
        {
            foreach (var before in new[] { true, false })
            {
                using var simulation = new Simulation();
                simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
                var begun = simulation.Writes.Writes.Count;
                if (write < 3)
                    simulation.Writes.CrashAt = (begun + write, before);
                simulation.Backup("now", Scenario.Cluster);
                simulation.RunUntil(
                    () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
                    TimeSpan.FromMinutes(2),
                    () => $"{simulation.Backup("now").Status}"
                );
                Assert.EndsWith("-00000001", simulation.Backup("now").Status!.Id, StringComparison.Ordinal);
                simulation.Run(TimeSpan.FromMinutes(2));
                Assert.Equal(2, simulation.Store.Backups.Taken);
                Assert.Equal(write < 3 ? 1 : 0, simulation.Crashes);
            }
        }
    }

    /// <summary>The simulated agent refuses requests in clear, and takes those over TLS of whom its member would take
    /// as a client.</summary>
    [Fact]
    public void Where_members_speak_TLS_the_agent_is_asked_with_the_operators_certificate()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Backup("now", Scenario.Cluster);
        simulation.RunUntil(
            () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
            TimeSpan.FromMinutes(2),
            () => $"{simulation.Backup("now").Status}"
        );
        Assert.Equal(2, simulation.Store.Backups.Taken);
    }

    [Fact]
    public void Where_nobody_can_be_asked_for_it_the_message_says_why_once_and_it_goes_on_when_that_is_mended()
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

    static StoreBackup Backup(StoreBackupStatus? status) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = "now", NamespaceProperty = World.Namespace },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
            Status = status,
        };

    static StoreBackupStatus Running() => BackupRun.Decide(Backup(null), Cluster(), Agents(Old), World.Now).Status;

    static StoreCluster Cluster() => new World().Formed(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();

    static Dictionary<MemberName, AgentReport> Agents(AgentBackup? full) =>
        Enumerable
            .Range(1, 3)
            .ToDictionary(
                number => new MemberName("orders", number),
                number => new AgentReport
                {
                    Location = "s3://backups/",
                    ClusterId = "cafe",
                    Turn = number == 2,
                    LastFull = full,
                }
            );
}
