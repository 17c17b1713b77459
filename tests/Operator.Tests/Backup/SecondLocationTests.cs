using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Xunit;
using static Operator.Tests.Scenario;

namespace Operator.Tests;

public sealed class SecondLocationTests
{
    [Theory]
    [InlineData("orders", null, false)]
    [InlineData("orders/second", null, false)]
    [InlineData(null, null, false)]
    [InlineData("orders-second", null, true)]
    [InlineData("orders", "https://minio.example", true)]
    public void The_locations_must_not_contain_each_other(string? prefix, string? endpoint, bool isValid)
    {
        var backup = new BackupSpec
        {
            Target = new()
            {
                S3 = new() { Bucket = "backups", Prefix = "orders" },
            },
            Second = new()
            {
                S3 = new()
                {
                    Bucket = "backups",
                    Prefix = prefix,
                    Endpoint = endpoint,
                },
            },
        };
        Assert.Equal(isValid, SecondLocation.Validate(backup) is null);
    }

    [Fact]
    public void Each_location_gets_its_own_flags_and_identity()
    {
        var backup = new BackupSpec
        {
            Target = new()
            {
                Azure = new() { Container = "backups", Account = "shop" },
            },
            Second = new()
            {
                Gcs = new()
                {
                    Bucket = "offsite",
                    CredentialsSecret = new() { Name = "google" },
                },
            },
        };
        var cluster = new World().Spec(spec => spec with { Backup = backup }).Cluster();
        var pod = GoldenTests.Objects(cluster).OfType<V1StatefulSet>().First().Spec.Template;

        Assert.Equal(
            [
                "--location=azblob://backups",
                "--azure-account=shop",
                "--second-location=gs://offsite",
                "--second-gcs-credentials-dir=/etc/store/backup-second/credentials",
            ],
            pod.Spec.Containers.Single(container => container.Name == ContainerNames.Agent).Args.Take(4)
        );
        var secret = pod.Spec.Volumes.Single(volume => volume.Name == "backup-second-credentials").Secret;
        Assert.Equal(("google", "credentials.json"), (secret.SecretName, Assert.Single(secret.Items).Key));
        Assert.Equal("true", pod.Metadata.Labels["azure.workload.identity/use"]);
        Assert.Equal("true", BackupSetsPod.Build(cluster, pod.Spec).GetLabel("azure.workload.identity/use"));
    }

    [Fact]
    [Tier2]
    public void A_second_location_is_reported_separately_and_can_be_restored_from()
    {
        using var simulation = new Simulation(tick: TimeSpan.FromSeconds(1));
        void RunUntil(Func<bool> reached) =>
            simulation.RunUntil(reached, TimeSpan.FromMinutes(2), () => simulation.Describe(Cluster));
        var spec = BackedUp(Spec(1), "backups");
        simulation.Store.Backups.Buckets.Add("backups");
        simulation.Apply(
            Cluster,
            spec with
            {
                Image = SimulatedUpgrades.NextImage,
                Backup = spec.Backup! with { Second = new() { S3 = new() { Bucket = "offsite" } } },
            }
        );
        simulation.RunUntilBackedUp(Cluster);
        var failing = simulation.Condition(Cluster, ConditionTypes.BackupReady)!;
        Assert.Equal(("True", "SecondLocationFailing"), (failing.Status, failing.Reason));

        simulation.Store.Backups.Buckets.Add("offsite");
        RunUntil(() => simulation.Condition(Cluster, ConditionTypes.BackupReady)!.Reason == "Recoverable");
        Assert.Equal("s3://offsite/", simulation.Cluster(Cluster).Status!.SecondBackup!.Location);

        simulation.Store.Backups.Buckets.Remove("backups");
        var asOf = simulation.Table.Now;
        simulation.Restore(
            "back",
            new()
            {
                ClusterRef = new() { Name = Cluster },
                FromSecond = true,
                LocationAsOf = asOf,
                SafetyBackup = StoreRestoreSpec.None,
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        var source = simulation.Cluster(Cluster).Status!.Restore!;
        Assert.Equal(("s3://offsite", asOf), (source.From!.Url, source.LocationAsOf));
    }
}
