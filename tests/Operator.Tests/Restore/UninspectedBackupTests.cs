using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;

namespace Operator.Tests;

/// <summary>Plans a restore while the agents run without their members, and therefore know no backups.</summary>
public sealed class UninspectedBackupTests
{
    const string BackupSet = "0123456789abcdef";

    [Fact]
    public void A_cluster_that_is_down_is_restored_from_its_last_known_backup_set()
    {
        var planned = Plan(available: "False");
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, planned.Phase);
        Assert.Equal((BackupSet, 88), (planned.Source!.BackupSetId, planned.CurrentRevision));
    }

    [Fact]
    public void A_cluster_that_serves_is_not_stopped() =>
        Assert.Equal(StoreRestoreStatus.Pending, Plan(available: "True").Phase);

    static StoreRestoreStatus Plan(string available)
    {
        var cluster = new World()
            .Bootstrapped(1)
            .Spec(spec => Scenario.BackedUp(spec, "backups"))
            .Status(status =>
                status with
                {
                    Backup = new() { BackupSetId = BackupSet, RecoverableRevision = 88 },
                    Conditions = [new() { Type = ConditionTypes.Available, Status = available }],
                }
            )
            .Cluster();
        var restore = new StoreRestore
        {
            Spec = new()
            {
                ClusterRef = new() { Name = "orders" },
                SafetyBackup = StoreRestoreSpec.None,
            },
        };
        var agents = new Dictionary<MemberName, AgentReport> { [new("orders", 1)] = new() };
        var context = new RestoreContext(cluster, ReferencedBackup: null, OtherRestore: null, agents);
        return RestoreRun.Decide(restore, context, World.Now).Status;
    }
}
