using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;

namespace Operator.Tests;

/// <summary>Builds the inputs from which a StoreRestore is reconciled.</summary>
static class RestoreFixtures
{
    public const string Confirmation = "orders@incarnation=1",
        Old = "20261123T080000Z-00000002",
        New = "20261123T100000Z-00000001";
    public static readonly DateTimeOffset Now = new(World.Now);

    public static StoreRestore TakingSafetyBackup()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Confirmation,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), CreateContext(), World.Now).Status;
        return Restore(spec, RestoreRun.Decide(Restore(spec, confirmed), CreateContext(), World.Now).Status);
    }

    public static StoreRestore Restore(StoreRestoreSpec spec, StoreRestoreStatus? status = null) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = "back",
                NamespaceProperty = World.Namespace,
                Uid = "restore-1",
            },
            Spec = spec,
            Status = status,
        };

    public static StoreCluster BackedUp() =>
        new World().Bootstrapped(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();

    public static RestoreContext CreateContext(string full = Old) =>
        new(
            BackedUp(),
            ReferencedBackup: null,
            OtherRestore: null,
            Enumerable
                .Range(1, 3)
                .ToDictionary(
                    number => new MemberName("orders", number),
                    number => new AgentReport
                    {
                        Location = "s3://backups/",
                        ClusterId = "cafe",
                        Active = number == 2,
                        RecoverableFrom = Now.AddHours(-2),
                        RecoverableTo = Now.AddSeconds(-5),
                        RecoverableRevision = 90,
                        LastFull = new AgentBackup(full, 80, full == Old ? Now.AddHours(-2) : Now, 1000, 300),
                    }
                )
        );
}
