using k8s.Models;
using Operator.Api;
using Operator.Core.Replication;
using Operator.Core.Restore;
using Operator.Core.Tenants;
using Xunit;
using static Operator.Api.TenantMoveStatus;

namespace Operator.Tests;

/// <summary>Tests the decisions of a move from old/a to new/b that the simulation does not reach.</summary>
public sealed class MovePlannerTests
{
    const long Operation = 120;

    static readonly TenantClusterReference A = new() { Name = "a", Namespace = "old" },
        B = new() { Name = "b", Namespace = "new" };

    static readonly TenantRecord Active = new("team.app", StoreTenant.StoreOwner),
        Fenced = Active with { Phase = TenantPhase.Moved, Operation = new(7, "", 0, 0, 0, true, "") },
        Receiving = Active with { Phase = TenantPhase.Receiving, Operation = new(Operation, "", 0, 0, 0, true, "") },
        Promoted = Receiving with { Phase = TenantPhase.Active, WasReceived = true };

    static readonly LinkState Following = new(LinkPhase.Following);

    static readonly Dictionary<string, (Func<TenantView, TenantView> Change, Reason Reason)> Obstacles = new(
        StringComparer.Ordinal
    )
    {
        ["the source does not trust the target"] = (view => Distrusting(view), TenantReasons.MoveNotAllowed),
        ["the target does not trust the source"] = (InPeer(Distrusting), TenantReasons.MoveNotAllowed),
        ["the source denies the namespace"] = (
            view => view with { IsAllowed = false },
            TenantReasons.NamespaceNotAllowed
        ),
        ["the target denies the namespace"] = (
            InPeer(peer => peer with { IsAllowed = false }),
            TenantReasons.NamespaceNotAllowed
        ),
        ["the target is missing"] = (InPeer(Gone), TenantReasons.ClusterNotFound),
        ["the source is missing"] = (view => Gone(view), TenantReasons.ClusterNotFound),
        ["the target has the tenant"] = (InPeer(peer => peer with { Stored = Promoted }), TenantReasons.TenantConflict),
        ["the target has too many tenants"] = (
            InPeer(peer => peer with { PrecedingTenants = 10 }),
            TenantReasons.TooManyTenants
        ),
        ["the stored quota is too large"] = (
            view => view with { Stored = Active with { Limits = new(3L << 30) } },
            TenantReasons.LimitNotAllowed
        ),
        ["a restore is starting"] = (view => view with { HasRestore = true }, TenantReasons.Moving),
    };

    public static TheoryData<string> ObstacleNames => [.. Obstacles.Keys];

    [Theory]
    [MemberData(nameof(ObstacleNames))]
    public void A_move_does_not_start_and_reports_its_obstacle(string name)
    {
        var view = View(phase: null, Active, target: null);
        Assert.Equal("MoveStarted", Recorded(view).Event);
        var plan = MovePlanner.Decide(Obstacles[name].Change(view));
        Assert.Equal((null, Obstacles[name].Reason), (plan.Step, plan.Progress?.Reason));
    }

    [Fact]
    public void Withdrawn_trust_cancels_the_move() =>
        Assert.Equal(Canceling, Recorded(Distrusting(View(Copying, Active, Receiving, Following))).Move?.Phase);

    [Fact]
    public void A_link_with_a_problem_gets_the_current_credentials()
    {
        var denied = Following with { Problem = new(LinkProblemKind.AccessDenied, "denied") };
        var plan = MovePlanner.Decide(View(SwitchingOver, Fenced, Receiving, denied));
        Assert.Equal((new MoveStep.Follow(), TenantReasons.MoveInterrupted), (plan.Step, plan.Progress?.Reason));
    }

    [Fact]
    public void A_promotion_is_committed_only_while_the_source_is_fenced()
    {
        Assert.Equal(B, Recorded(View(SwitchingOver, Fenced, Promoted)).Host);
        Assert.Equal(Canceling, Recorded(View(SwitchingOver, Active, Promoted)).Move?.Phase);
        Assert.IsType<MoveStep.Unfence>(MovePlanner.Decide(View(Canceling, Fenced, Promoted)).Step);
    }

    [Fact]
    public void A_switch_whose_journal_was_lost_is_resumed() =>
        Assert.Equal("MoveStarted", Recorded(View(phase: null, Fenced, Promoted)).Event);

    [Fact]
    public void A_complete_copy_is_retained_if_the_other_cluster_has_lost_the_data()
    {
        Assert.Equal(MoveStep.WriteStatus.Abandoned, Recorded(View(Draining, Fenced, Active)).Event);
        Assert.Equal(MoveStep.WriteStatus.Abandoned, Recorded(Gone(View(Draining, Fenced, Promoted))).Event);
        Assert.Equal(MoveStep.WriteStatus.Abandoned, Recorded(View(Canceling, Active, Promoted)).Event);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("SourceUnreachable", false)]
    public void The_old_copy_is_deleted_only_while_the_standbys_of_the_target_replicate(string? problem, bool deletes)
    {
        var view = View(Draining, Fenced, Promoted) with { CASecret = new() };
        var status = new StoreClusterStatus
        {
            Replication = new() { Role = StandbyStatus.Primary, Problem = problem },
        };
        view = view with { Cluster = view.Cluster! with { Status = status } };
        var drained = view.Tenant.Status!.Move! with { PhaseStartedAt = World.Now.AddMinutes(-5) };

        var plan = MoveCleanup.Drain(view, view.OtherClusterView!, drained);

        Assert.Equal(deletes, plan.Step is MoveStep.InOtherCluster);
    }

    [Fact]
    public void A_cancellation_leaves_a_tenant_that_is_not_its_copy()
    {
        var other = Promoted with { Operation = Fenced.Operation };
        Assert.Equal(
            "MoveCanceled",
            Recorded(View(Canceling, Fenced with { Phase = TenantPhase.Active }, other)).Event
        );
    }

    [Fact]
    public void A_target_that_cannot_lift_the_fence_is_canceled_by_force()
    {
        var stuck = Following with
        {
            Goal = LinkGoal.CancelMove,
            IsFencing = true,
            Problem = new(LinkProblemKind.SourceUnreachable, "unreachable"),
        };
        Assert.Equal(
            new MoveStep.Cancel(Force: true),
            MovePlanner.Decide(View(Canceling, Fenced, Receiving, stuck)).Step
        );
    }

    [Theory]
    [InlineData(Copying, StoreRestoreStatus.AwaitingConfirmation)]
    [InlineData(SwitchingOver, StoreRestoreStatus.Pending)]
    public void A_restore_delays_the_switchover_and_waits_for_one_that_has_begun(string phase, string expected)
    {
        var restore = new StoreRestore
        {
            Spec = new()
            {
                TenantRef = new() { Name = "app" },
                Revision = 4,
            },
        };
        var view = View(phase, Active, Receiving, Following);
        Assert.Equal(expected, TenantRewindRun.Decide(restore, new(view, null), World.Now).Status.Phase);
        Assert.Equal(phase == Copying, MovePlanner.Decide(view with { HasRestore = true }).Step is null);
    }

    static MoveStep.WriteStatus Recorded(TenantView view) =>
        Assert.IsType<MoveStep.WriteStatus>(MovePlanner.Decide(view).Step);

    static Func<TenantView, TenantView> InPeer(Func<TenantView, TenantView> change) =>
        view => view with { OtherClusterView = change(view.OtherClusterView!) };

    static TenantView Gone(TenantView view) => view with { Cluster = null, IsAllowed = null, Stored = null };

    static TenantView Distrusting(TenantView view) => view with { Cluster = ClusterAt(view.ClusterRef, trusted: []) };

    static StoreCluster ClusterAt(TenantClusterReference cluster, string[] trusted) =>
        new()
        {
            Metadata = new() { Name = cluster.Name, NamespaceProperty = cluster.Namespace },
            Spec = TenantWorld.ClusterSpec(new() { MoveNamespaces = trusted }),
        };

    static TenantView View(string? phase, TenantRecord source, TenantRecord? target, LinkState? link = null)
    {
        var move = new TenantMoveStatus
        {
            Source = A,
            Target = B,
            Phase = phase ?? Copying,
            Operation = phase == Copying ? null : Operation,
            PreviousAttempt = 0,
        };
        var tenant = new StoreTenant
        {
            Metadata = new V1ObjectMeta
            {
                Name = "app",
                NamespaceProperty = "team",
                Finalizers = [StoreTenant.Finalizer],
            },
            Spec = TenantWorld.Spec with { ClusterRef = B },
            Status = new() { ClusterRef = phase == Draining ? B : A, Move = phase is null ? null : move },
        };
        TenantView At(TenantClusterReference cluster, TenantRecord? stored) =>
            new(tenant, World.Now, "cluster.local")
            {
                ClusterRef = cluster,
                Cluster = ClusterAt(cluster, ["old", "new"]),
                IsAllowed = true,
                Stored = stored,
            };
        var (old, next) = (At(A, source), At(B, target) with { Link = link });
        return phase == Draining ? next with { OtherClusterView = old } : old with { OtherClusterView = next };
    }
}
