using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class ExistingBackupsTests : IDisposable
{
    const string Orders = Scenario.Cluster;

    static readonly StoreClusterSpec Spec = Scenario.BackedUp(Scenario.Spec(1), "backups") with
    {
        Storage = new() { RetentionPolicy = new() { WhenDeleted = RetentionPolicySpec.Delete } },
    };

    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(BootstrapSpec.RestoreBackups, true)]
    [InlineData(BootstrapSpec.IgnoreBackups, false)]
    public void A_rebuilt_cluster_waits_for_a_decision_about_the_earlier_backups(string decision, bool isRestored)
    {
        var decided = Spec with { Bootstrap = new() { ExistingBackups = decision } };
        simulation.ApplyBackedUp(Orders, decided);
        simulation.Safety.RecordDeletion();
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));

        ApplyUntilRejected("already contains backups");
        Assert.Single(simulation.Store.Groups);

        simulation.ApplyBackedUp(Orders, decided);
        Assert.Equal(isRestored, simulation.Store.Groups[1].Revision >= RestoreContainer.RevisionBump);
    }

    [Fact]
    public void A_cluster_does_not_start_until_its_backup_target_can_be_checked()
    {
        ApplyUntilRejected("no such bucket");
        Assert.Empty(simulation.Store.Groups);

        simulation.Store.Backups.Buckets.Add("backups");
        simulation.RunUntilBackedUp(Orders);
    }

    void ApplyUntilRejected(string cause)
    {
        simulation.Apply(Orders, Spec);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(Reason.BackupCheckFailed, simulation.ReasonOf(Orders));
        Assert.Contains(cause, simulation.Condition(Orders, ConditionTypes.Ready)!.Message, StringComparison.Ordinal);
    }
}
