using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Model;
using Xunit;
using static Operator.Tests.Scenario;

namespace Operator.Tests;

/// <summary>
/// Tests that the members serve no clients from the final safety backup on, and serve again if no restore follows.
/// The simulated clients write continuously, and <see cref="SafetyChecker"/> compares the backup with their writes.
/// </summary>
public sealed class SafetyBackupTests : IDisposable
{
    const string Name = "back";

    static readonly StoreRestoreSpec Confirmed = new()
    {
        ClusterRef = new() { Name = Cluster },
        Confirm = "orders@incarnation=1",
    };

    readonly Simulation simulation = new();

    StoreGroup Original => simulation.Store.Groups[0];

    StoreClusterStatus Status => simulation.Cluster(Cluster).Status!;

    public void Dispose() => simulation.Dispose();

    [Fact]
    [Tier2]
    public void The_safety_backup_has_every_acknowledged_write_with_authentication_and_tenants()
    {
        simulation.Secret("root", "secret");
        var auth = new AuthSpec { RootSecret = new() { Name = "root" } };
        simulation.ApplyBackedUp(Cluster, Spec(3) with { Auth = auth, Tenants = new() });
        simulation.Restore(Name, Confirmed);
        AssertRestoredWithEveryWrite();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_quiesced_cluster_reports_the_restore_and_no_fault()
    {
        QuiesceWithStuckAgents(Confirmed);
        simulation.Run(TimeSpan.FromMinutes(5));
        var available = simulation.Condition(Cluster, ConditionTypes.Available)!;
        Assert.Equal(("Restoring", "False", "Restoring"), (Status.Phase, available.Status, available.Reason));
        Assert.Null(simulation.Condition(Cluster, ConditionTypes.Stalled));
        Assert.Null(simulation.Condition(Cluster, ConditionTypes.Degraded));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Clients_are_served_again_if_the_final_backup_does_not_complete()
    {
        QuiesceWithStuckAgents(Confirmed);
        RunUntil(() => simulation.Restore(Name).Status!.Phase == StoreRestoreStatus.Failed);
        AssertServing();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void With_IfPossible_the_restore_continues_without_a_final_backup_and_does_not_offer_an_undo()
    {
        QuiesceWithStuckAgents(Confirmed with { SafetyBackup = StoreRestoreSpec.IfPossible });
        RunUntil(() => simulation.Restore(Name).Status!.Phase == StoreRestoreStatus.Succeeded);
        Assert.DoesNotContain("--backup-set", simulation.Restore(Name).Status!.Message, StringComparison.Ordinal);
        Assert.Equal(3, Status.RetainedVolumes!.Count);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(3)]
    [InlineData(0)]
    public void Clients_are_served_again_if_the_restore_is_deleted_while_the_members_stop(int running)
    {
        Start(Confirmed);
        RunUntil(() => Status.Quiesce is not null && simulation.Store.Processes.Count() == running);
        simulation.Delete("storerestores", Name);
        AssertServing();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_that_is_suspended_while_quiesced_serves_clients_after_it_resumes()
    {
        QuiesceWithStuckAgents(Confirmed);
        var spec = simulation.Cluster(Cluster).Spec;
        simulation.Apply(Cluster, spec with { Suspend = true });
        RunUntil(() => simulation.ReasonOf(Cluster) == Reason.Suspended);
        simulation.Delete("storerestores", Name);
        simulation.Apply(Cluster, spec);
        AssertServing();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_restore_quiesces_the_members_again_after_the_status_is_lost()
    {
        QuiesceWithStuckAgents(Confirmed);
        var wiped = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Cluster))!.DeepClone();
        wiped.Remove("status");
        simulation.Table.Put("storeclusters", wiped);
        simulation.Store.Backups.Stuck = false;
        AssertRestoredWithEveryWrite();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_on_a_lost_node_does_not_prevent_the_final_backup()
    {
        simulation.ApplyBackedUp(Cluster, Spec(3) with { Healing = new() { Mode = HealingSpec.Manual } });
        simulation.Safety.RecordDisruption();
        simulation.Kubernetes.KillNode(Status.Members![0].Node!);
        simulation.Restore(Name, Confirmed);
        AssertRestoredWithEveryWrite();
    }

    [Fact]
    public void Quiescing_does_not_apply_an_update_that_is_pending()
    {
        simulation.ApplyBackedUp(Cluster, Spec(3));
        var spec = simulation.Cluster(Cluster).Spec;
        var never = new UpdateWindowSpec { Schedule = "0 0 1 1 *", DurationSeconds = 3600 };
        simulation.Apply(
            Cluster,
            spec with
            {
                Server = new() { MaxTxnOps = 7 },
                Update = spec.Update with { Windows = [never] },
            }
        );
        simulation.Restore(Name, Confirmed);
        RunUntil(() => simulation.Store.Processes.Count(process => !process.ServesClients) == 3);
        Assert.All(simulation.Store.Processes, process => Assert.DoesNotContain("max-txn-ops", process.Flags));
    }

    [Fact]
    [Tier2]
    public void A_restore_without_a_safety_backup_does_not_restart_the_members_and_retains_their_volumes()
    {
        Start(Confirmed with { SafetyBackup = StoreRestoreSpec.None });
        simulation.RunUntilRestore(Name, StoreRestoreStatus.Succeeded);
        Assert.Null(simulation.Restore(Name).Status!.QuiescedAt);
        Assert.Equal(3, Status.RetainedVolumes!.Count);
    }

    /// <summary>Version 0.1.0 leaves the same status as this operator at each of these stages.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("first backup taken")]
    [InlineData("members retired")]
    [InlineData("seed running")]
    public void An_operator_that_is_upgraded_during_a_restore_completes_it_and_retains_the_volumes(string stage)
    {
        Start(Confirmed);
        RunUntil(() =>
            stage switch
            {
                "first backup taken" => simulation.Restore(Name).Status?.Phase == StoreRestoreStatus.Restoring,
                "members retired" => Status.Incarnation == 2,
                _ => simulation.Store.Groups.Count == 2,
            }
        );
        simulation.UpgradeOperators("localhost/store:next");
        AssertRestoredWithEveryWrite();
        Assert.Equal(3, Status.RetainedVolumes!.Count);
    }

    void Start(StoreRestoreSpec restore)
    {
        simulation.ApplyBackedUp(Cluster, Spec(3));
        simulation.Restore(Name, restore);
    }

    void QuiesceWithStuckAgents(StoreRestoreSpec restore)
    {
        Start(restore);
        simulation.RunUntilQuiescedWithStuckAgents(Name);
    }

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(15), () => simulation.Describe(Cluster));

    void AssertRestoredWithEveryWrite()
    {
        simulation.RunUntilRestore(Name, StoreRestoreStatus.Succeeded);
        Assert.Equal(Original.Revision, simulation.Restore(Name).Status!.SafetyBackup!.Revision);
    }

    void AssertServing()
    {
        RunUntil(() => Status.Quiesce is null && simulation.IsSettled(Cluster));
        Assert.Same(Original, Assert.Single(simulation.Store.Groups));
        Assert.Equal(3, simulation.Store.Processes.Count(process => process.ServesClients));
    }
}
