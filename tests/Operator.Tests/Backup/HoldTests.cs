using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;
using static Operator.Tests.Scenario;

namespace Operator.Tests;

/// <summary>Tests that requested backups are kept until their own object releases them.</summary>
[Tier2]
public sealed class HoldTests : IDisposable
{
    const string Name = "monday";

    readonly Simulation simulation = new(tick: TimeSpan.FromSeconds(1));

    public HoldTests() =>
        simulation.Table.Create(
            "namespaces",
            new JsonObject { ["metadata"] = new JsonObject { ["name"] = Simulation.Namespace } }
        );

    IEnumerable<string> Holds => simulation.Store.Backups.Holds;

    StoreBackupStatus? Status => simulation.Backup(Name).Status;

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void A_StoreBackup_is_kept_until_it_is_deleted_with_authentication()
    {
        simulation.Secret("root", "secret");
        TakeBackup(Spec(1) with { Auth = new() { RootSecret = new() { Name = "root" } } });
        Assert.Equal((StoreBackupStatus.Kept, Assert.Single(Holds)), (Status!.Retention, Status.Hold));

        simulation.Delete("storebackups", Name);
        RunUntilGone("storebackups");
        Assert.Empty(Holds);
    }

    [Fact]
    public void A_released_StoreBackup_follows_retention_and_reports_its_expiry()
    {
        TakeBackup(Spec(1));
        Edit("storebackups", Simulation.Namespace, Name, item => item["spec"]!["keep"] = false);
        RunUntil(() => simulation.Backup(Name).Metadata.Finalizers is null);
        Assert.Empty(Holds);
        Assert.Equal(StoreBackupStatus.Policy, Status!.Retention);

        simulation.Store.Backups.Expire();
        simulation.RunTo(simulation.Now.AddMinutes(5));
        RunUntil(() => Status!.Retention == StoreBackupStatus.Expired);
        simulation.Restore(
            Name,
            new()
            {
                ClusterRef = new() { Name = Cluster },
                BackupRef = new() { Name = Name },
            }
        );
        simulation.RunUntilRestore(Name, StoreRestoreStatus.Pending);
        Assert.Contains("has expired", simulation.Restore(Name).Status!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deleting_the_namespace_or_the_cluster_too_releases_nothing(bool isNamespace)
    {
        TakeBackup(Spec(1));
        if (isNamespace)
            Edit("namespaces", "", Simulation.Namespace, item =>
                item["metadata"]!["deletionTimestamp"] = simulation.Table.Now
            );
        simulation.Delete("storebackups", Name);
        simulation.Run(TimeSpan.FromSeconds(5));
        if (!isNamespace)
            simulation.Delete("storeclusters", Cluster);
        RunUntilGone("storebackups");
        Assert.Single(Holds);
    }

    [Fact]
    public void With_agents_of_0_1_0_a_StoreBackup_succeeds_and_reports_that_it_is_not_kept()
    {
        simulation.Store.Backups.SupportsHolds = false;
        TakeBackup(Spec(1));
        Assert.Equal((StoreBackupStatus.Policy, null), (Status!.Retention, Status.Hold));
        Assert.Contains("not kept", Status.Message, StringComparison.Ordinal);
        RunUntil(() => simulation.Backup(Name).Metadata.Finalizers is null);
    }

    [Fact]
    public void A_deletion_does_not_wait_forever_for_agents_that_cannot_release()
    {
        TakeBackup(Spec(1));
        simulation.Store.Backups.RejectsReleases = true;
        simulation.Delete("storebackups", Name);
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Single(simulation.Table.List("storebackups"));
        RunUntilGone("storebackups");
        Assert.Single(Holds);
    }

    [Fact]
    public void A_scheduled_backup_has_no_hold()
    {
        simulation.ApplyBackedUp(Cluster, Spec(1));
        simulation.Schedule("often", Cluster, "* * * * *", succeeded: 1);
        RunUntil(() =>
            simulation
                .Table.List("storebackups")
                .Any(item => (string?)item["status"]?["retention"] == StoreBackupStatus.Policy)
        );
        Assert.Empty(Holds);
    }

    [Fact]
    public void Safety_backups_are_kept_until_the_StoreRestore_is_deleted()
    {
        simulation.ApplyBackedUp(Cluster, Spec(1));
        simulation.Restore(
            Name,
            new()
            {
                ClusterRef = new() { Name = Cluster },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntilRestore(Name, StoreRestoreStatus.Succeeded);
        var status = simulation.Restore(Name).Status!;
        Assert.Equal([Assert.Single(status.EarlierHolds!), status.SafetyBackup!.Hold!], Holds);

        simulation.Delete("storerestores", Name);
        RunUntilGone("storerestores");
        Assert.Empty(Holds);
    }

    void TakeBackup(StoreClusterSpec spec)
    {
        simulation.ApplyBackedUp(Cluster, spec);
        simulation.Backup(Name, Cluster);
        RunUntil(() => Status?.Phase == StoreBackupStatus.Succeeded);
    }

    void Edit(string plural, string @namespace, string name, Action<JsonObject> change)
    {
        var item = (JsonObject)simulation.Table.Get(plural, new(@namespace, name))!.DeepClone();
        change(item);
        simulation.Table.Put(plural, item);
    }

    void RunUntilGone(string plural) => RunUntil(() => simulation.Table.List(plural).Count == 0);

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(2), () =>
            string.Join('\n', simulation.Table.List("storebackups").Concat(simulation.Table.List("storerestores")))
        );
}
