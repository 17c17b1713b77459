using System.Globalization;
using System.Text.Json.Nodes;
using k8s;
using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Follows the backup guide and the runbooks on real pods.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesGuides)]
public sealed class KubernetesBackupGuideTests
{
    const string ExampleTime = "2026-11-27T20:30:00Z";

    /// <summary>The runbooks' commands that need a node's shell, a standalone server or cert-manager.</summary>
    static readonly string[] Unavailable = ["dmesg", "systemctl status store-agent", "kubectl describe certificate"];

    [Fact]
    public async Task Backups_are_enabled_and_restored_in_place_for_one_tenant_and_into_a_new_cluster()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.ApplyAsync("replicas: 1");
        await cluster.Tenant.PutAsync("first");
        (string, string)[] bucket =
        [
            ("bucket: backups", $"bucket: {cluster.Bucket.Bucket}"),
            ("https://minio.example:9000", cluster.Bucket.Endpoint),
        ];
        await cluster.RunAsync(Backups.Find("access-key-id"), ("=ID", "=test"), ("=SECRET", "=testsecret"));
        await cluster.RunAsync(Backups.Find("unique for each cluster"), [.. bucket, (Patch, "sed 1d > target")]);
        await cluster.RunAsync($"KUBE_EDITOR=\"sed -i '/^spec:/r target'\" {Backups.Find("kubectl edit")}");
        await cluster.RunAsync(Backups.Find("pitrDays"));
        await cluster.RunAsync(Backups.Find("kind: StoreBackupSchedule"));
        await cluster.UntilHealthyAsync();
        await cluster.RunAsync(Backups.Find("kubectl storecluster backup orders"));
        await ManageBackupsAsync(cluster);
        var time = await PassSecondAsync();
        await cluster.Tenant.PutAsync("second");

        await cluster.RunAsync(Backups.Find("restore-cluster orders --at"), (ExampleTime, time));
        Assert.Equal("first", await cluster.Tenant.GetAsync());
        await UndoRestoreAsync(cluster);
        Assert.Equal("second", await cluster.Tenant.GetAsync());

        await LoseKeyAsync(cluster);
        time = await PassSecondAsync();
        await cluster.Tenant.PutAsync("third");
        await cluster.RunAsync(Backups.Find("restore-tenant"), (ExampleTime, time), ("-n shop", ""));
        Assert.Equal("second", await cluster.Tenant.GetAsync());
        await cluster.Tenant.PutAsync("fourth");
        await cluster.RunAsync(Backups.Find("--verify"));

        await cluster.RunAsync("kubectl delete storecluster orders");
        await cluster.RunAsync(
            Backups.Find("name: orders-copy"),
            [.. bucket, (ExampleTime, time), ("prefix: orders", "prefix: new"), ("  auth:", "  replicas: 1\n  auth:")]
        );
        await cluster.RunAsync(Backups.Find("status orders-copy"));
        await cluster.RunAsync(
            "kubectl patch storetenant shop --type merge -p 'spec: {clusterRef: {name: orders-copy}}'"
        );
        Assert.Equal("second", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task Deleted_backups_are_restored_from_earlier_versions_and_from_the_second_location()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        cluster.Bucket.EnableVersioning();
        await cluster.CreateAsync(replicas: 1);
        await cluster.RunAsync(
            Backups.Find("orders-offsite"),
            ("bucket: backups, prefix: orders", "prefix: shop"),
            ("gcs:", $"s3:\n        endpoint: {cluster.Bucket.Endpoint}\n        pathStyle: true"),
            ("bucket: offsite", $"bucket: {cluster.Bucket.Bucket}"),
            ("orders-offsite", "orders-backup")
        );
        await UntilCoveredAsync(cluster, "secondBackup");

        await cluster.Tenant.PutAsync("first");
        await UntilCoveredAsync(cluster, "backup");
        var time = await PassSecondAsync();
        cluster.Bucket.DeleteAll("shop");
        await cluster.Tenant.PutAsync("second");
        await cluster.RunAsync(Backups.Find("--location-as-of"), ("2026-11-27T20:00:00Z", time));
        Assert.Equal("first", await cluster.Tenant.GetAsync());

        await cluster.Tenant.PutAsync("third");
        await UntilCoveredAsync(cluster, "secondBackup");
        cluster.Bucket.DeleteAll("shop");
        await cluster.RunAsync(Backups.Find("--from-second"));
        Assert.Equal("third", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task Undoing_a_restore_under_writers_loses_no_write_and_the_volumes_stay_until_released()
    {
        // A restored cluster starts above this revision. Its own writes are discarded by the undo.
        const long restored = 1_000_000_000;
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 3);
        await cluster.Tenant.PutAsync("first");
        await using var application = await StartWriterAsync(cluster, "orders", "orders-client-tls");
        await using var tenant = await StartWriterAsync(cluster, "shop-tenant", "shop");
        WritingClient[] writers = [application, tenant];
        await Task.WhenAll(writers.Select(writer => writer.WaitForNextWriteAsync()));
        var time = await PassSecondAsync();
        await cluster.Tenant.PutAsync("second");
        await cluster.RunAsync("kubectl storecluster etcdctl orders -- user add late --no-password");

        await cluster.RunAsync(Backups.Find("restore-cluster orders --at"), (ExampleTime, time));
        await cluster.UntilHealthyAsync();
        Assert.Equal("first", await cluster.Tenant.GetAsync());
        await UndoRestoreAsync(cluster);
        await cluster.UntilHealthyAsync();

        foreach (var writer in writers)
        {
            await writer.WaitForNextWriteAsync();
            await writer.AssertNoWritesLostAsync(belowRevision: restored);
        }
        await cluster.RunAsync("kubectl storecluster etcdctl orders -- user get late");
        Assert.Equal(ClaimsOf(first: 1, count: 9), await ListClaimsAsync(cluster));

        await cluster.RunAsync(Backups.Find("release-volumes"));
        await Kubectl.UntilAsync(
            async () =>
                await ListClaimsAsync(cluster) is var left && left == ClaimsOf(first: 7, count: 3) ? null : left,
            GuideCluster.Limit
        );
        Assert.Equal("second", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task Every_command_in_the_runbooks_succeeds()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 3);
        await cluster.RunAsync(Backups.Find("kind: StoreBackupSchedule"));
        await RestartContainersAsync(cluster);
        var operatorPod = await cluster.RunAsync(
            "kubectl get pods -n store-system -o jsonpath='{.items[0].metadata.name}'"
        );
        (string Example, string Value)[] values =
        [
            ("storebackupschedule NAME", "storebackupschedule orders-nightly"),
            ("NAME", $"{cluster.Namespace}.shop"),
            ("POD", operatorPod),
            ("SIZE", "200MiB"),
            ("COUNT", "500"),
            ("FILE", "snapshot.db"),
            ("2385\ncurl -s", "2385 >/dev/null 2>&1 & trap \"pkill -P $!\" EXIT\ncurl -s"),
            ("curl -s", "curl --fail --retry 10 --retry-connrefused -s"),
        ];

        // The agent's status is read through the forwarded port, and KubernetesStandbyGuideTests runs the dry run.
        string[] elsewhere = [Runbooks.Find("curl -s http://127.0.0.1:2385/status"), Runbooks.Find("--dry-run")];
        var replacement = Runbooks.Find("replace-member");
        foreach (
            var script in Runbooks.Scripts.Except([.. Unavailable, .. elsewhere]).OrderBy(each => each == replacement)
        )
            await cluster.RunAsync(
                $"{Runbooks.Find("store()")}\n"
                    + values.Aggregate(script, (text, each) =>
                        text.Replace(each.Example, each.Value, StringComparison.Ordinal)
                    )
            );
    }

    static async Task UntilCoveredAsync(GuideCluster cluster, string field)
    {
        await BackedUpKeys.UntilCoveredAsync(field, "orders", cluster.Namespace);
        await cluster.UntilHealthyAsync();
    }

    static async Task ManageBackupsAsync(GuideCluster cluster)
    {
        async Task<JsonNode> FirstFullAsync(string command) =>
            JsonNode.Parse(await cluster.RunAsync($"kubectl storecluster {command} -o json 2>/dev/null"))!["sets"]![0]![
                "backups"
            ]!
                .AsArray()
                .First(backup => (string?)backup!["kind"] == "full")!;

        var id = (string?)(await FirstFullAsync("list-backups orders"))["id"];
        await cluster.RunAsync($"kubectl storecluster keep-backup orders {id} audit");
        var verified = await FirstFullAsync("verify-backups orders");
        Assert.Equal("verified", (string?)verified["status"]);
        Assert.Contains("\"audit\"", verified.ToJsonString(), StringComparison.Ordinal);
        await cluster.RunAsync("kubectl storecluster release-backup orders audit");
        var released = await FirstFullAsync("list-backups orders");
        Assert.DoesNotContain("\"audit\"", released.ToJsonString(), StringComparison.Ordinal);
        var planned = await cluster.RunAsync("kubectl storecluster expire-backups orders --dry-run");
        Assert.Contains("would remove", planned, StringComparison.Ordinal);
    }

    static async Task UndoRestoreAsync(GuideCluster cluster)
    {
        var listed = await cluster.RunAsync(Backups.Find("kubectl storecluster backups orders"));
        var backupSet = listed.Split("--backup-set ")[1].Split('\n')[0];
        await cluster.RunAsync(Backups.Find("--backup-set ID"), ("ID", backupSet));
    }

    static async Task<WritingClient> StartWriterAsync(GuideCluster cluster, string service, string secret)
    {
        var files = await TenantClusterFixture.ReadSecretAsync(cluster.Namespace, secret);
        return new WritingClient(
            $"https://{service}.{cluster.Namespace}.svc:2379",
            () => ServiceAddress.Dial(files["ca.crt"], files["tls.crt"], files["tls.key"]),
            writeTimeout: TimeSpan.FromSeconds(10),
            pause: TimeSpan.FromMilliseconds(50)
        );
    }

    static Task<string> ListClaimsAsync(GuideCluster cluster) =>
        Kubectl.RunAsync("get", "pvc", "-n", cluster.Namespace, "-o", "jsonpath={.items[*].metadata.name}");

    static string ClaimsOf(int first, int count) =>
        string.Join(' ', Enumerable.Range(first, count).Select(number => $"data-orders-{number}-0"));

    static async Task LoseKeyAsync(GuideCluster cluster)
    {
        await cluster.RunAsync("kubectl delete secret orders-backup; openssl rand -hex 32 > key");
        await cluster.CreateBackupSecretAsync("key");
        await cluster.PatchAsync("backup: {target: {s3: {prefix: new}}}");
        var backupSet = GuideCluster.Backup(await cluster.UntilHealthyAsync(), "backupSetID");
        var listed = await cluster.RunAsync(Backups.Find("kubectl storecluster backup-sets orders"));
        Assert.Contains(backupSet, listed, StringComparison.Ordinal);
    }

    /// <summary>Kills the store and the agent of the first member, so that both have a previous log.</summary>
    static async Task RestartContainersAsync(GuideCluster cluster)
    {
        var pod = await Kubectl.ReadAsync(api => api.ReadNamespacedPodAsync("orders-1-0", cluster.Namespace));
        foreach (var container in pod.Spec.Containers)
            await KubernetesDemo.KillContainerAsync(pod, container.Name);
        await cluster.RunAsync(
            """
            for container in 0 1; do
              kubectl wait pod orders-1-0 --for=jsonpath="{.status.containerStatuses[$container].restartCount}"=1
            done
            kubectl wait pod orders-1-0 --for=condition=Ready
            """
        );
        await cluster.UntilHealthyAsync();
    }

    /// <summary>Returns a whole second that lies between the earlier and the later writes.</summary>
    static async Task<string> PassSecondAsync()
    {
        var time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 2);
        await Wait.ForAsync(() => Task.FromResult(DateTimeOffset.UtcNow), now => now > time.AddSeconds(2));
        return time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
    }
}
