using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Tenants;
using Xunit;
using static Operator.Api.StoreRestoreStatus;

namespace Operator.Tests;

public sealed class TenantRewindRunTests
{
    const string Uid = "restore-uid",
        Confirmation = "shop@incarnation=7.0";

    static readonly DateTime Now = new(2026, 11, 28, 12, 0, 0, DateTimeKind.Utc);

    static readonly TenantRecord Idle = new("shop.shop", StoreTenant.StoreOwner) { Id = 7 };

    static readonly TenantOperationRecord Running = new(
        120,
        Uid,
        Revision: 40,
        StartRevision: 90,
        ChangedKeys: 3,
        IsRunning: true,
        Failure: ""
    );

    static readonly TenantOperationRecord Finished = Running with { ChangedKeys = 12, IsRunning = false };

    static readonly ConditionValue Unavailable = ConditionValue.False(TenantReasons.ClusterUnavailable, "no quorum");

    static readonly Dictionary<string, TenantRewindContext> Blocked = new(StringComparer.Ordinal)
    {
        ["no StoreTenant"] = new(null, null),
        ["namespace not allowed"] = new(View(Idle) with { IsAllowed = false }, null),
        ["permission unknown"] = new(View(Idle) with { IsAllowed = null }, null),
        ["cluster unavailable"] = new(View(null) with { Failure = Unavailable }, null),
        ["not created"] = new(View(null), null),
        ["managed manually"] = new(View(Idle with { Owner = "" }), null),
        ["importing"] = new(View(Idle with { Phase = TenantPhase.Importing }), null),
        ["another StoreRestore"] = new(View(Idle), "other"),
    };

    public static TheoryData<string> Blockers => [.. Blocked.Keys];

    [Fact]
    public void A_tenant_restore_is_planned_once_and_waits_for_its_confirmation()
    {
        var restore = Restore(confirm: null);
        var run = Decide(restore, Idle);
        Assert.Equal(TenantRewindCall.DryRun, run.Request);
        var planned = run.Complete(restore, new TenantRewindResponse.Planned(40, 12), Now);
        Assert.Equal((AwaitingConfirmation, Confirmation), (planned.Phase, planned.Confirmation));
        Assert.Equal(new TenantRestoreStatus { Revision = 40, PlannedKeys = 12 }, planned.Tenant);

        Assert.Equal(new TenantRewindRun(planned), Decide(restore with { Status = planned }, Idle));
    }

    [Fact]
    public void The_start_is_recorded_in_the_status_before_it_is_requested()
    {
        var confirmed = Decide(Restore(), Idle);
        Assert.Equal((Restoring, null), (confirmed.Status.Phase, confirmed.Request));
        Assert.Equal(TenantRewindCall.Start, Decide(Started(), Idle).Request);
    }

    [Theory]
    [InlineData(8u, 0ul)]
    [InlineData(7u, 50ul)]
    public void A_confirmation_is_not_valid_for_a_recreated_tenant_or_after_another_operation(uint id, ulong operation)
    {
        var changed = Idle with { Id = id, Operation = Finished with { Id = operation, Token = "other" } };
        Assert.Equal(AwaitingConfirmation, Decide(Restore(), changed).Status.Phase);
        var started = Decide(Started(), changed);
        Assert.Equal((Failed, null), (started.Status.Phase, started.Request));
    }

    [Theory]
    [InlineData(true, "", Restoring)]
    [InlineData(false, "", Succeeded)]
    [InlineData(false, "a backup is missing", Failed)]
    public void After_a_lost_response_the_restore_is_found_by_its_token(bool isRunning, string failure, string phase)
    {
        var run = Decide(
            Started(),
            Idle with
            {
                Operation = Running with { IsRunning = isRunning, Failure = failure },
            }
        );
        Assert.Equal((phase, null), (run.Status.Phase, run.Request));
        Assert.Equal(
            new TenantRestoreStatus
            {
                Revision = 40,
                ChangedKeys = 3,
                PreviousRevision = 90,
            },
            run.Status.Tenant
        );
    }

    [Fact]
    public void A_restore_that_the_store_has_forgotten_is_not_started_again()
    {
        var restore = Started();
        var running = Decide(restore, Idle).Complete(restore, new TenantRewindResponse.Started(Running), Now);
        var run = Decide(restore with { Status = running }, Idle);
        Assert.Equal((Failed, null), (run.Status.Phase, run.Request));
    }

    [Theory]
    [MemberData(nameof(Blockers))]
    public void A_blocked_restore_is_pending_and_sends_no_request(string blocker)
    {
        var run = TenantRewindRun.Decide(Restore(), Blocked[blocker], Now);
        Assert.Equal((Pending, null, null), (run.Status.Phase, run.Status.Confirmation, run.Request));
    }

    [Theory]
    [InlineData("cluster unavailable", Restoring)]
    [InlineData("namespace not allowed", Failed)]
    [InlineData("no StoreTenant", Failed)]
    public void A_confirmed_restore_waits_for_the_cluster_but_not_for_a_lost_tenant(string blocker, string phase)
    {
        var run = TenantRewindRun.Decide(Started(), Blocked[blocker], Now);
        Assert.Equal((phase, null), (run.Status.Phase, run.Request));
    }

    [Fact]
    public void A_time_in_the_future_is_pending()
    {
        var restore = Restore();
        var future = restore with { Spec = restore.Spec with { Time = "2026-11-28T12:00:01Z" } };
        Assert.Equal(Pending, Decide(future, Idle).Status.Phase);
    }

    [Fact]
    public void A_rejection_fails_the_restore_and_a_timeout_does_not()
    {
        foreach (
            var (restore, phase) in new[] { (Restore(confirm: null), AwaitingConfirmation), (Started(), Restoring) }
        )
        {
            var run = Decide(restore, Idle);
            var rejected = run.Complete(restore, new TenantRewindResponse.Rejected("too old"), Now);
            Assert.Equal((Failed, null), (rejected.Phase, rejected.Confirmation));
            Assert.Equal(phase, run.Complete(restore, new TenantRewindResponse.Unknown("timeout"), Now).Phase);
        }
    }

    [Fact]
    public void A_restore_with_a_tenant_never_refers_to_a_cluster() =>
        Assert.Empty((Restore().Spec with { ClusterRef = new() { Name = "shared" } }).Cluster);

    static StoreRestore Restore(string? confirm = Confirmation) =>
        new()
        {
            Metadata = new()
            {
                Name = "undo",
                NamespaceProperty = "shop",
                Uid = Uid,
            },
            Spec = new()
            {
                TenantRef = new() { Name = "shop" },
                Time = "2026-11-28T11:00:00Z",
                Confirm = confirm,
            },
        };

    static StoreRestore Started() => Restore() with { Status = Decide(Restore(), Idle).Status };

    static TenantRewindRun Decide(StoreRestore restore, TenantRecord stored) =>
        TenantRewindRun.Decide(restore, new(View(stored), OtherRestore: null), Now);

    static TenantView View(TenantRecord? stored)
    {
        var spec = new StoreTenantSpec
        {
            ClusterRef = new() { Name = "shared" },
            Secret = new() { Name = "shop" },
        };
        return new(new StoreTenant { Spec = spec }, Now, "cluster.local") { IsAllowed = true, Stored = stored };
    }
}
