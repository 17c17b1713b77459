using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Moves a StoreTenant between clusters with the real controllers in the simulation.</summary>
public sealed class TenantMoveTests : IDisposable
{
    const string Target = "next";

    readonly TenantWorld world = new(Allowing);
    readonly Dictionary<string, SimulatedUsers> stores = new(StringComparer.Ordinal);
    readonly V1Secret credentials;

    public TenantMoveTests()
    {
        stores[Cluster] = world.Users;
        AddCluster(Target);
        world.Apply(Spec);
        world.RunUntilReady();
        credentials = world.Get<V1Secret>("etcd")!;
        world.Simulation.Writes.Watcher = _ => AssertServiceReachesOnlyTheHost;
    }

    SimulatedMoves Moves => stores[Target].Moves;

    TenantMoveStatus? Move => world.Tenant.Status!.Move;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Soak(Shard.OperatorCrashesC)]
    public void A_move_keeps_the_credentials_and_completes_after_a_crash_at_any_write(bool before)
    {
        var writes = world.WritesDuring(() => MoveTo(Target)).Count;
        for (var write = 0; write < writes; write++)
        {
            world.Simulation.Writes.CrashAt = (world.Simulation.Writes.Writes.Count + write, before);
            MoveTo(write % 2 == 0 ? Cluster : Target);
        }

        Assert.InRange(world.Simulation.Crashes, writes - 1, writes);
        Assert.DoesNotContain(world.Simulation.Writes.Writes, write =>
            write.StartsWith("DELETE services", StringComparison.Ordinal)
        );
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void Reverting_the_spec_cancels_the_move_after_a_crash_at_any_write(bool isFenced)
    {
        var writes = 1;
        for (var write = -1; write < writes; write++)
        {
            Hold(isFenced);
            Request(Cluster);
            Moves.IsHeld = link => link.Intent != LinkIntent.CancelMove;
            if (write >= 0)
                world.Simulation.Writes.CrashAt = (world.Simulation.Writes.Writes.Count + write, false);
            var written = world.WritesDuring(() => AssertSettlesIn(Cluster)).Count;
            writes = write < 0 ? written : writes;
        }

        Assert.InRange(world.Simulation.Crashes, writes - 1, writes);
    }

    [Fact]
    [Tier2]
    public void The_status_shows_the_progress_while_the_tenant_stays_ready()
    {
        Hold(isFenced: false);
        Assert.Equal(
            (Cluster, 10, 40),
            (world.Tenant.HostCluster.Name, Move!.Progress!.CopiedBytes, Move.Progress.TotalBytes)
        );
        Assert.Equal("Moving", world.Condition(ConditionTypes.Reconciling)?.Reason);
        Assert.Equal("True", world.Condition(ConditionTypes.Ready)?.Status);
        Assert.InRange(world.WritesDuring(world.Resync).Count, 1, 17);
        Assert.Single(stores[Target].Tenants.UsersOf(StoreName));

        Moves.IsHeld = link => link.Intent == LinkIntent.SwitchOver;
        world.RunUntil(() => Move?.Progress?.LagMilliseconds == 250);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_change_to_a_third_cluster_cancels_the_first_move()
    {
        AddCluster("third");
        Hold(isFenced: true);
        Moves.IsHeld = link => link.Intent != LinkIntent.CancelMove;
        MoveTo("third");
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_revert_after_the_promotion_moves_the_tenant_back()
    {
        Hold(isFenced: true);
        Moves.Complete(StoreName);
        MoveTo(Cluster);
        Assert.Equal(1, stores[Cluster].Moves.Switchovers);
    }

    [Fact]
    public void A_revert_resumes_the_source_while_the_target_is_down_and_discards_its_late_promotion()
    {
        Hold(isFenced: true);
        world.Simulation.Apply(Target, ClusterSpec(Allowing) with { Suspend = true });
        RunUntilCause(TenantReasons.ClusterUnavailable);
        Moves.Complete(StoreName);

        Request(Cluster);
        world.RunUntilReady();
        Assert.Equal(TenantMoveStatus.Canceling, Move?.Phase);
        world.Simulation.Apply(Target, ClusterSpec(Allowing));
        AssertSettlesIn(Cluster);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Deleting_the_target_during_the_switchover_resumes_the_source()
    {
        Hold(isFenced: true);
        DeleteCluster(Target);
        RunUntilCause(TenantReasons.ClusterNotFound);
        world.RunUntilReady();
        MoveTo(Cluster);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleting_the_source_never_deletes_the_copy(bool isPromoted)
    {
        Hold(isFenced: true);
        if (isPromoted)
            Moves.Complete(StoreName);
        DeleteCluster(Cluster);
        if (isPromoted)
            AssertSettlesIn(Target);
        world.Resync();
        Assert.Equal(isPromoted ? null : "ClusterNotFound", world.Condition(ConditionTypes.Stalled)?.Reason);
        Assert.Contains(StoreName, stores[Target].Tenants.All.Keys);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(StoreTenantSpec.Retain, false, Cluster)]
    [InlineData(StoreTenantSpec.Retain, true, Target)]
    [InlineData(StoreTenantSpec.Delete, false, null)]
    [InlineData(StoreTenantSpec.Delete, true, null)]
    public void Deleting_the_StoreTenant_leaves_at_most_one_copy(string policy, bool isPromoted, string? retainedIn)
    {
        Hold(isFenced: true);
        world.Apply(world.Tenant.Spec with { DeletionPolicy = policy });
        if (isPromoted)
            Moves.Complete(StoreName);
        Moves.IsHeld = link => link.Intent != LinkIntent.CancelMove;
        world.Delete("storetenants", Name);
        world.RunUntil(() => world.Get<StoreTenant>(Name) is null);
        AssertOnlyCopyIsIn(retainedIn);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(ProblemReason.SourceNotReady, 2)]
    [InlineData(ProblemReason.HashMismatch, 1)]
    public void A_failed_switchover_is_repeated_once_a_minute_unless_the_copy_differs(ProblemReason reason, int tries)
    {
        Moves.SwitchoverFailure = reason;
        Request(Target);
        RunUntilCause(tries == 1 ? TenantReasons.MoveRejected : TenantReasons.MoveInterrupted);
        Assert.Equal("True", world.Condition(ConditionTypes.Ready)?.Status);
        world.Resync();
        Assert.Equal(tries, Moves.Switchovers);

        Moves.SwitchoverFailure = null;
        if (tries == 1)
            MoveTo(Cluster);
        MoveTo(Target);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_target_without_room_is_reported_and_the_move_continues_when_it_has_room()
    {
        Moves.Rejection = new(8, "the target has room for only 1.0 MiB");
        Request(Target);
        world.RunUntil(() => world.Condition(ConditionTypes.Stalled)?.Reason == "MoveQuotaExceeded");
        Assert.Equal("True", world.Condition(ConditionTypes.Ready)?.Status);
        Moves.Rejection = null;
        AssertSettlesIn(Target);
    }

    public void Dispose() => world.Dispose();

    void AddCluster(string name)
    {
        world.Simulation.Apply(name, ClusterSpec(Allowing));
        world.Simulation.RunUntilSettled(name);
        stores[name] = world.Simulation.Store.Groups[^1].Users;
    }

    void DeleteCluster(string name)
    {
        world.Simulation.Delete("storeclusters", name);
        stores.Remove(name);
    }

    void Request(string cluster) => world.Apply(Spec with { ClusterRef = Spec.ClusterRef with { Name = cluster } });

    void MoveTo(string cluster)
    {
        Request(cluster);
        AssertSettlesIn(cluster);
    }

    /// <summary>Starts a move, and stops it during the copy or after the source has been fenced.</summary>
    void Hold(bool isFenced)
    {
        Moves.IsHeld = link => !isFenced || link.IsFencing;
        Request(Target);
        if (isFenced)
            world.RunUntil(Reason.SwitchingOver);
        else
            world.RunUntil(() => Move?.Progress is not null);
    }

    void RunUntilCause(Reason reason) =>
        world.RunUntil(() =>
            Reasons.FromCondition(
                world.Condition(ConditionTypes.Stalled) ?? world.Condition(ConditionTypes.Reconciling)
            ) == reason
        );

    void AssertSettlesIn(string cluster)
    {
        world.RunUntil(() =>
            world.Tenant is { OtherCluster: null, Status.Conditions: [_], Metadata.Finalizers: null or [] }
            && world.Condition(ConditionTypes.Ready)?.Status == "True"
        );
        AssertOnlyCopyIsIn(cluster);
        Assert.Equal($"{cluster}.shop.svc.cluster.local", world.Get<V1Service>("app-tenant")!.Spec.ExternalName);
        Assert.Equal(credentials.ResourceVersion(), world.Get<V1Secret>("etcd")!.ResourceVersion());
        Assert.Equal([world.Tenant.Status!.User!], stores[cluster].Tenants.UsersOf(StoreName));
        Assert.Single(stores.Values, store => store.Users.ContainsKey(world.Tenant.Status.User!));
    }

    void AssertOnlyCopyIsIn(string? cluster)
    {
        foreach (var (name, store) in stores)
        {
            var state = store.Tenants.All.GetValueOrDefault(StoreName)?.State;
            Assert.Equal(name == cluster ? TenantState.Active : null, state);
            Assert.Equal(name == cluster, world.Get<V1Secret>($"{name}-tenant-ca.{StoreName}", "shop") is not null);
            Assert.Empty(store.Moves.Links);
        }
    }

    /// <summary>The Service may lag behind the status only while the cluster that it names is fenced.</summary>
    void AssertServiceReachesOnlyTheHost()
    {
        var reached = world.Get<V1Service>("app-tenant")?.Spec.ExternalName.Split('.')[0];
        if (world.Get<StoreTenant>(Name) is not { } tenant || reached is null || reached == tenant.HostCluster.Name)
            return;
        if (stores.GetValueOrDefault(reached)?.Tenants.All.GetValueOrDefault(StoreName)?.State == TenantState.Active)
            world.Simulation.Store.Violations.Add($"clients reach {reached} instead of {tenant.HostCluster}");
    }
}
