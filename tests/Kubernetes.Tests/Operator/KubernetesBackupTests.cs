using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Deletes a cluster and its volumes, and restores the cluster from a bucket.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesRepair)]
public sealed class KubernetesBackupTests
{
    const string Name = "kept",
        Earlier = "kept-earlier",
        Denied = "denied",
        WrongKeyCluster = "mistaken",
        ByName = "kept-by-name",
        OnDemandBackup = "kept-now",
        Schedule = "kept-minutely",
        Secret = "kept-backup",
        WrongSecret = "kept-wrong";

    /// <summary>Lets a cluster start although it cannot read its backup target.</summary>
    const string SkipBackupCheck = "\n  bootstrap: {existingBackups: Ignore}";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);

    static readonly string[] Metrics =
    [
        "last_recoverable_timestamp_seconds",
        "rpo_seconds",
        "last_full_timestamp_seconds",
        "last_full_size_bytes",
        "last_full_stored_bytes",
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deleted_cluster_is_restored_to_its_latest_state_and_to_a_point_in_time()
    {
        await using var bucket = await ObjectServer.StartAsync();
        try
        {
            await ObjectServer.CreateSecretAsync(Secret, "testsecret");
            await ObjectServer.CreateSecretAsync(WrongSecret, "guessed");
            await ApplyAsync(Denied, 1, Backup(bucket, WrongSecret, Secret, Denied) + SkipBackupCheck);
            await ApplyAsync(Name, 1, Backup(bucket, Secret, Secret));
            await ReadyAsync(Name);
            var before = await StoreClusterFixture.UntilAsync(
                "a recent backup",
                status => StoreClusterFixture.Condition(status, "BackupReady") == "True",
                Name,
                within: WaitTimeout
            );
            await CreateScheduleAsync();

            await WriteAsync("first");
            var (earlier, time) = (await ReadAllAsync(Name), DateTimeOffset.UtcNow);
            await WriteAsync("second");
            var last = await ReadAllAsync(Name);
            Assert.NotEqual(earlier, last);
            var revision = await RevisionAsync(Name);
            await BackUpNowAsync();
            await WaitForFalseConditionAsync(Denied, "BackupReady", "BackupTargetDenied", "cannot be inspected");
            await AssertBackupMetricsAsync();
            await AssertAlertFiresAndResolvesAsync(bucket);
            await WaitForScheduledBackupAsync();

            await Kubectl.RunAsync("delete", "storecluster", Name, Denied, "--timeout=60s");
            await WaitUntilDeletedAsync();
            await ApplyAsync(Name, 3, Restore(bucket, Secret, ""));
            await ApplyAsync(WrongKeyCluster, 1, Restore(bucket, WrongSecret, ""));
            await ApplyAsync(
                Earlier,
                1,
                Restore(bucket, Secret, $"time: \"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}\"")
            );
            await ApplyAsync(ByName, 1, $"  bootstrap: {{restore: {{backupRef: {{name: {OnDemandBackup} }} }} }}");
            await WaitForFalseConditionAsync(WrongKeyCluster, "Ready", "RestoreFailed", "encrypted with key");
            await ReadyAsync(Earlier);
            Assert.Equal(earlier, await ReadAllAsync(Earlier));
            await ReadyAsync(ByName);
            Assert.Equal(last, await ReadAllAsync(ByName));
            var after = await ReadyAsync(Name);
            Assert.Equal(last, await ReadAllAsync(Name));
            Assert.NotEqual(before.GetProperty("clusterID").GetString(), after.GetProperty("clusterID").GetString());
            Assert.InRange(await RevisionAsync(Name), revision + 1_000_000_000, long.MaxValue);
        }
        finally
        {
            await Kubectl.RunAsync(
                "delete",
                "storecluster",
                Name,
                Earlier,
                ByName,
                Denied,
                WrongKeyCluster,
                "--ignore-not-found",
                "--timeout=60s"
            );
            await Kubectl.RunAsync(
                "delete",
                "storebackupschedule,storebackup",
                Schedule,
                OnDemandBackup,
                "--ignore-not-found",
                "--timeout=60s"
            );
            await Kubectl.RunAsync("delete", "secret", Secret, WrongSecret, "--ignore-not-found");
        }
    }

    static Task CreateScheduleAsync() =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreBackupSchedule
            metadata: {name: {{Schedule}}, namespace: default}
            spec: {clusterRef: {name: {{Name}} }, schedule: "* * * * *", timeZone: Europe/Lisbon}
            """
        );

    /// <summary>
    /// Waits for the schedule's first backup, which starts at the next full minute. This also verifies that the
    /// operator's image contains the schedule's time zone.
    /// </summary>
    static async Task WaitForScheduledBackupAsync()
    {
        await UntilAsync(async () =>
            (await Kubectl.ReadAsync("storebackupschedules", Schedule)).GetProperty("status") is var status
            && status.TryGetProperty("lastSuccessfulTime", out _)
                ? null
                : $"no scheduled StoreBackup succeeded: {status}"
        );
        await UntilAsync(async () =>
            await Kubectl.RunAsync(
                "get",
                "events",
                "--field-selector",
                $"involvedObject.kind=StoreBackupSchedule,involvedObject.name={Schedule}",
                "-o",
                "jsonpath={.items[*].reason}"
            )
                is var reasons
            && reasons.Contains("BackupCreated", StringComparison.Ordinal)
            && reasons.Contains("BackupSucceeded", StringComparison.Ordinal)
                ? null
                : $"expected the events BackupCreated and BackupSucceeded, but found: {reasons}"
        );
        await Kubectl.RunAsync("delete", "storebackupschedule", Schedule, "--timeout=60s");
    }

    /// <summary>
    /// Asserts that the operator exports the backup metrics. All operator pods are polled, because only the leader
    /// exports these metrics and other tests occasionally kill the leader.
    /// </summary>
    static async Task AssertBackupMetricsAsync()
    {
        string[] texts = [];
        await UntilAsync(async () =>
        {
            var pods = (await Kubectl.GetAsync("pods", "-n", "store-system"))
                .GetProperty("items")
                .EnumerateArray()
                .Select(pod => pod.GetProperty("metadata").GetProperty("name").GetString());
            texts = await Task.WhenAll(
                pods.Select(pod =>
                    Kubectl.RunAsync("get", "--raw", $"/api/v1/namespaces/store-system/pods/{pod}:8080/proxy/metrics")
                )
            );
            return Metrics
                .Select(name => $"storeoperator_backup_{name}{{cluster=\"{Name}\",namespace=\"default\"}} ")
                .FirstOrDefault(metric => !texts.Any(text => text.Contains(metric, StringComparison.Ordinal)));
        });
        foreach (var text in texts)
            Assert.Empty(await Promtool.CheckMetricsAsync(text));
    }

    /// <summary>
    /// Evaluates the chart's alert rule without its one-minute delay. The alert must fire only for the cluster whose
    /// credentials are denied, and must resolve once that cluster has valid credentials.
    /// </summary>
    static async Task AssertAlertFiresAndResolvesAsync(ObjectServer bucket)
    {
        const string firing = "ALERTS{alertname=\"StoreBackupTooOld\",alertstate=\"firing\"}";
        await using var prometheus = await Prometheus.StartAsync(
            await Kubectl.GetAsync("pods", "-n", "store-system"),
            Cancellation,
            AcceleratedAlertRules.Of("StoreBackupTooOld", wait: "0s")
        );
        await prometheus.UntilAsync($"count({firing})", 1, Cancellation);
        await prometheus.UntilAsync(
            $"count({firing[..^1]},namespace=\"default\",cluster=\"{Denied}\"}})",
            1,
            Cancellation
        );
        await ApplyAsync(Denied, 1, Backup(bucket, Secret, Secret, Denied));
        await StoreClusterFixture.UntilAsync(
            "a backup with valid credentials",
            status => StoreClusterFixture.Condition(status, "BackupReady") == "True",
            Denied,
            within: WaitTimeout
        );
        // Require the metric too, so that the alert cannot resolve merely because its series disappeared.
        await prometheus.UntilAsync(
            "max(storeoperator_cluster_condition{type=\"BackupReady\",status=\"True\",namespace=\"default\","
                + $"cluster=\"{Denied}\"}}) unless on() {firing}",
            1,
            Cancellation
        );
    }

    static async Task BackUpNowAsync()
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreBackup
            metadata: {name: {{OnDemandBackup}}, namespace: default}
            spec: {clusterRef: {name: {{Name}} } }
            """
        );
        await UntilAsync(async () =>
            await Kubectl.RunAsync(
                "get",
                "storebackup",
                OnDemandBackup,
                "-o",
                "jsonpath={.status.phase} {.status.message}"
            )
                is var phase
            && phase.StartsWith("Succeeded", StringComparison.Ordinal)
                ? null
                : $"the StoreBackup has not succeeded: {phase}"
        );
    }

    static Task ApplyAsync(string name, int replicas, string more) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{name}}, namespace: default}
            spec:
              replicas: {{replicas}}
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
            {{more}}
            """
        );

    /// <summary>Returns the backup section of a spec.</summary>
    /// <param name="prefix">
    /// The key prefix in the bucket. Use a separate prefix for each additional cluster, so that the test does not
    /// restore that cluster's backups.
    /// </param>
    static string Backup(ObjectServer bucket, string credentials, string key, string prefix = "shop") =>
        $$"""
              backup:
                target: {{bucket.Target(credentials, prefix)}}
                encryptionKeySecretRef: {name: {{key}} }
                recoveryPointSeconds: 60
            """;

    /// <summary>Returns the bootstrap section of a spec, with valid bucket credentials.</summary>
    /// <param name="secret">The Secret that contains the encryption key.</param>
    static string Restore(ObjectServer bucket, string secret, string to) =>
        $$"""
              bootstrap:
                restore:
                  from: {{bucket.Target(Secret)}}
                  encryptionKeySecretRef: {name: {{secret}} }
                  {{to}}
            """;

    static Task<JsonElement> ReadyAsync(string name) =>
        StoreClusterFixture.UntilAsync("ready members", StoreClusterFixture.Ready, name);

    static async Task WaitForFalseConditionAsync(string name, string type, string reason, string expectedText)
    {
        var status = await StoreClusterFixture.UntilAsync(
            $"{type} with reason {reason}",
            status => StoreClusterFixture.Reason(status, type) == reason,
            name,
            within: WaitTimeout
        );
        Assert.Equal("False", StoreClusterFixture.Condition(status, type));
        Assert.Contains(expectedText, status.ToString(), StringComparison.Ordinal);
    }

    /// <summary>Writes some keys and waits until they can be restored.</summary>
    async Task WriteAsync(string value)
    {
        var endpoint = await KubernetesDemo.ClientEndpointAsync(Name);
        await BackedUpKeys.WriteAsync(endpoint, value);
        await BackedUpKeys.WaitUntilBackedUpAsync(Name, endpoint, WaitTimeout);
    }

    async Task<string> ReadAllAsync(string name) =>
        await BackedUpKeys.ReadAllAsync(await KubernetesDemo.ClientEndpointAsync(name));

    async Task<long> RevisionAsync(string name) =>
        await BackedUpKeys.RevisionAsync(await KubernetesDemo.ClientEndpointAsync(name));

    /// <summary>
    /// Waits until the pods and PVCs of the deleted cluster are gone, so that only its backups remain.
    /// </summary>
    static Task WaitUntilDeletedAsync() =>
        UntilAsync(async () =>
            await Kubectl.RunAsync(
                "get",
                "pods,persistentvolumeclaims",
                "-l",
                $"storecluster.io/cluster={Name}",
                "-o",
                "name"
            )
                is { Length: > 0 } left
                ? $"not deleted yet: {left}"
                : null
        );

    static Task UntilAsync(Func<Task<string?>> check) => Kubectl.UntilAsync(check, WaitTimeout);
}
