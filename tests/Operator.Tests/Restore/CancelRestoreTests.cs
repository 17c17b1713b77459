using Operator.Api;
using Operator.Core.Model;
using Xunit;
using static Operator.Tests.Scenario;

namespace Operator.Tests;

/// <summary>
/// Tests the return to the volumes from before a restore. The simulated clients write continuously, and
/// <see cref="SafetyChecker"/> compares the revisions of the two clusters.
/// </summary>
public sealed class CancelRestoreTests : IDisposable
{
    const string Name = "back";

    static readonly StoreRestoreSpec WithoutSafetyBackup = FirstRestore with { SafetyBackup = StoreRestoreSpec.None };

    readonly Simulation simulation = new();

    StoreGroup Original => simulation.Store.Groups[0];

    StoreClusterStatus Status => simulation.Cluster(Cluster).Status!;

    StoreRestoreStatus Restore => simulation.Restore(Name).Status!;

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void A_restore_that_is_stuck_on_a_quota_names_the_cause_and_is_canceled()
    {
        Start(replicas: 1, FirstRestore);
        simulation.RunUntilStuckOnQuota(Name);
        Assert.Matches("PVC data-orders-2-0 was rejected.*exceeded quota.*cancel-restore orders", Restore.Message);

        Cancel(StoreRestoreSpec.IfUnused);

        AssertReturned();
        Assert.Equal(0UL, Original.RevisionBump);
        Assert.Equal(["data-orders-1-0"], simulation.ClaimNames);
        Assert.Single(simulation.Table.List("pods"));
    }

    [Fact]
    [Tier2]
    public void Deleting_a_stuck_restore_starts_the_previous_members()
    {
        Start(replicas: 3, FirstRestore);
        simulation.RunUntilStuckOnQuota(Name);
        simulation.Delete("storerestores", Name);
        AssertReturned();
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Status.Members!.Select(member => member.Name));
        Assert.Equal(["orders-4"], Status.RemovedMembers!.Select(member => member.Name));
    }

    [Fact]
    public void Writes_to_the_restored_cluster_are_discarded_only_on_request_and_their_revisions_are_skipped()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntilSucceeded();
        Assert.Contains(StoreRestoreSpec.DiscardWrites, Reject(StoreRestoreSpec.IfUnused), StringComparison.Ordinal);

        Cancel(StoreRestoreSpec.DiscardWrites);

        AssertReturned();
        Assert.True(Original.Revision > simulation.Store.Groups[1].Revision);
        Assert.Matches("remain only on its retained volumes.*backup set", Restore.Message);
        Assert.Contains("may contain writes", Assert.Single(Status.RetainedVolumes!).Message, StringComparison.Ordinal);
    }

    [Theory]
    [Tier2]
    [InlineData(true)]
    [InlineData(false)]
    public void Revisions_are_skipped_if_the_status_is_lost_before_the_previous_members_start(bool keepsStatefulSets)
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntilSucceeded();
        var spec = simulation.Cluster(Cluster).Spec;
        simulation.Kubernetes.MaxPods = 0;
        Cancel(StoreRestoreSpec.DiscardWrites);
        RunUntil(() => simulation.HasMember("orders-1"));

        if (keepsStatefulSets)
            simulation.DeleteOrphaning(Cluster);
        else
            simulation.Delete("storeclusters", Cluster);
        simulation.Run(TimeSpan.FromSeconds(5));
        simulation.Apply(Cluster, spec);
        simulation.Run(TimeSpan.FromSeconds(10));
        simulation.Kubernetes.MaxPods = int.MaxValue;
        simulation.RunUntilSettled(Cluster);

        Assert.Equal("orders-1", Assert.Single(Status.Members!).Name);
        Assert.True(Original.Revision > simulation.Store.Groups[1].Revision);
        Assert.Null(Status.RevisionFloor);
        Assert.All(simulation.Table.List("persistentvolumeclaims"), claim =>
            Assert.Null(claim["metadata"]!["annotations"]![Annotations.RevisionFloor])
        );
    }

    [Fact]
    [Tier2]
    public void The_previous_members_do_not_start_until_their_volumes_record_the_revision_floor()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntilSucceeded();
        simulation.Table.Forbidden.Add("PATCH persistentvolumeclaims");
        simulation.Cancel(Name, StoreRestoreSpec.DiscardWrites);
        simulation.Run(TimeSpan.FromSeconds(45));
        Assert.False(simulation.HasMember("orders-1"));
        Assert.Equal(StoreRestoreStatus.Canceling, Restore.Phase);
        Assert.Contains("annotate the previous PVCs", Restore.Message, StringComparison.Ordinal);
        Assert.Contains(Status.Conditions!, condition => condition.Reason == nameof(Reason.ObjectRejected));

        simulation.Table.Forbidden.Clear();
        AssertReturned();
    }

    public static TheoryData<string, bool> Stages =>
        new MatrixTheoryData<string, bool>(
            ["safety backup", "quiesced", "started", "seed created", "seed running", "joining"],
            [false, true]
        );

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [MemberData(nameof(Stages))]
    public void A_restore_with_authentication_and_tenants_is_canceled_or_deleted_at_any_stage(string stage, bool delete)
    {
        simulation.Secret("root", "first");
        simulation.ApplyBackedUp(Cluster, WithAuth(Spec(3)) with { Tenants = new() });
        simulation.Restore(Name, FirstRestore);
        RunUntil(() => HasReached(stage));
        simulation.Secret("root", "second");
        if (delete)
            simulation.Delete("storerestores", Name);
        else
            Cancel(StoreRestoreSpec.DiscardWrites);

        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.RunUntilBackedUp(Cluster);
        var active = Assert.Single(simulation.Safety.ActiveGroups);
        // A deletion must not discard the writes of a cluster that serves.
        Assert.Equal(delete && stage == "joining", active != Original);
        Assert.Equal("second", active.Users.Users["root"].Password);
    }

    [Fact]
    [Tier2]
    public void A_seed_that_serves_while_the_operator_is_down_keeps_its_writes_after_a_deletion()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntil(() => simulation.HasMember("orders-2"));
        simulation.StopOperators();
        simulation.Run(TimeSpan.FromSeconds(10));
        simulation.Delete("storerestores", Name);
        simulation.StartOperator();
        simulation.RunUntilBackedUp(Cluster);
        Assert.NotSame(Original, Assert.Single(simulation.Safety.ActiveGroups));
    }

    [Fact]
    [Tier2]
    public void A_seed_that_serves_only_after_the_cancellation_was_recorded_has_its_revisions_skipped()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntil(() => simulation.HasMember("orders-2"));
        simulation.Store.Backups.Buckets.Clear();
        RunUntil(() => simulation.ReasonOf(Cluster) == Reason.RestoreFailed);
        simulation.Cancel(Name, StoreRestoreSpec.IfUnused);
        RunUntil(() => Status.CanceledRestore is not null);
        simulation.StopOperators();
        simulation.Store.Backups.Buckets.Add("backups");
        RunUntil(() => simulation.Store.Groups is [_, { Leader: not null }]);
        simulation.StartOperator();

        AssertReturned();
        Assert.Contains("Any writes to the restored cluster", Restore.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public void Releasing_one_previous_volume_accepts_the_restore()
    {
        Start(replicas: 3, WithoutSafetyBackup);
        RunUntilSucceeded();
        simulation.ReleaseVolumes(Cluster, "data-orders-2-0");
        Assert.Contains("have been released", Reject(StoreRestoreSpec.DiscardWrites), StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public void A_request_that_was_rejected_for_version_0_1_0_does_not_take_effect_after_an_upgrade()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntilSucceeded();
        simulation.Store.Backups.SupportsHolds = false;
        Assert.Contains("version 0.1.0", Reject(StoreRestoreSpec.DiscardWrites), StringComparison.Ordinal);

        simulation.Store.Backups.SupportsHolds = true;
        var edited = simulation.Table.Get("storerestores", Simulation.Key(Name))!.DeepClone().AsObject();
        edited["spec"]!["keepSafetyBackup"] = false;
        simulation.Table.Put("storerestores", edited);
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(StoreRestoreStatus.Succeeded, Restore.Phase);

        simulation.Cancel(Name, request: null);
        RunUntil(() => Restore.RejectedCancel is null);
        Cancel(StoreRestoreSpec.DiscardWrites);
        AssertReturned();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Only_the_latest_restore_is_canceled_and_the_cluster_returns_to_the_one_before()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntilSucceeded();
        simulation.Restore("again", WithoutSafetyBackup with { Confirm = "orders@incarnation=2" });
        simulation.RunUntilRestore("again", StoreRestoreStatus.Succeeded);
        simulation.RunUntilBackedUp(Cluster);
        Assert.Contains("restored again", Reject(StoreRestoreSpec.DiscardWrites), StringComparison.Ordinal);

        simulation.Cancel("again", StoreRestoreSpec.DiscardWrites);
        simulation.RunUntilRestore("again", StoreRestoreStatus.Canceled);
        simulation.RunUntilBackedUp(Cluster);
        Assert.Equal(("orders-2", Name), (Assert.Single(Status.Members!).Name, Status.InPlaceRestore!.Name));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_applied_again_resumes_from_the_volumes_that_it_returned_to()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        RunUntilSucceeded();
        Cancel(StoreRestoreSpec.DiscardWrites);
        AssertReturned();

        var spec = simulation.Cluster(Cluster).Spec;
        simulation.Delete("storeclusters", Cluster);
        simulation.Run(TimeSpan.FromSeconds(30));
        simulation.Apply(Cluster, spec);
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("orders-1", Assert.Single(Status.Members!).Name);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_unreadable_StoreRestore_does_not_count_as_deleted()
    {
        Start(replicas: 1, WithoutSafetyBackup);
        simulation.RunUntilStuckOnQuota(Name);
        var damaged = simulation.Table.Get("storerestores", Simulation.Key(Name))!.DeepClone().AsObject();
        damaged["spec"]!["revision"] = "seven";
        simulation.Table.Put("storerestores", damaged);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Null(Status.CanceledRestore);
    }

    bool HasReached(string stage) =>
        stage switch
        {
            "safety backup" => simulation.Restore(Name).Status?.Phase == StoreRestoreStatus.TakingSafetyBackup,
            "quiesced" => simulation.Store.Processes.Any(process => !process.ServesClients),
            "started" => Status.InPlaceRestore is not null,
            "seed created" => simulation.HasMember("orders-4"),
            "seed running" => simulation.Store.Groups.Count == 2,
            _ => simulation.HasMember("orders-5"),
        };

    void Start(int replicas, StoreRestoreSpec restore)
    {
        simulation.ApplyBackedUp(Cluster, Spec(replicas));
        simulation.Restore(Name, restore);
    }

    void RunUntilSucceeded()
    {
        simulation.RunUntilRestore(Name, StoreRestoreStatus.Succeeded);
        simulation.RunUntilBackedUp(Cluster);
    }

    void Cancel(string request)
    {
        simulation.Cancel(Name, request);
        simulation.RunUntilRestore(Name, StoreRestoreStatus.Canceled);
    }

    /// <summary>Requests a cancellation that must not change anything, and returns the reason.</summary>
    string Reject(string request)
    {
        simulation.Cancel(Name, request);
        simulation.Run(TimeSpan.FromSeconds(15));
        Assert.Equal((StoreRestoreStatus.Succeeded, null), (Restore.Phase, Status.CanceledRestore));
        return Restore.RejectedCancel!.Message;
    }

    void AssertReturned()
    {
        RunUntil(() => Status.CanceledRestore is not null);
        simulation.RunUntilBackedUp(Cluster);
        Assert.Same(Original, Assert.Single(simulation.Safety.ActiveGroups));
        Assert.Equal(($"{Original.Id:x}", null), (Status.ClusterId, Status.RevisionFloor));
    }

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(10), () => simulation.Describe(Cluster));
}
