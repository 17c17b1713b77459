using System.Diagnostics;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Tests in-place point-in-time recovery of a running cluster.</summary>
[Collection<KubernetesInstallation>]
[AlsoInSoak(Shard.KubernetesRepair)]
public sealed class KubernetesRestoreTests(ITestOutputHelper output)
{
    const string Name = "turned",
        RestoreName = "turned-back",
        Secret = "turned-backup";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);

    static readonly CompanyCertificates Certificates = new(Name);

    [Fact]
    public async Task A_cluster_is_restored_in_place_to_a_point_in_time_while_the_operator_is_killed()
    {
        await using var bucket = await ObjectServer.StartAsync();
        try
        {
            await ObjectServer.CreateSecretAsync(Secret, "testsecret");
            await Certificates.ProvideAsync();
            await ApplyAsync(bucket);
            var before = await StoreClusterFixture.UntilAsync("ready members", StoreClusterFixture.Ready, Name);
            var endpoint = await KubernetesDemo.ClientEndpointAsync(Name);
            await BackedUpKeys.WriteAsync(endpoint, "first");
            await BackedUpKeys.WaitUntilBackedUpAsync(Name, endpoint, WaitTimeout);
            var (earlier, time) = (await BackedUpKeys.ReadAllAsync(endpoint), DateTimeOffset.UtcNow);
            await BackedUpKeys.WriteAsync(endpoint, "second");
            (await endpoint.EtcdctlAsync(["del", "key-3"])).Succeeded();
            var revision = await BackedUpKeys.RevisionAsync(endpoint);

            var confirmed = await ConfirmAsync(time);
            await WaitForPhaseAsync("Restoring");
            await StoreClusterFixture.KillOperatorAsync();
            Assert.Matches("previous data .*in backup set", await WaitForPhaseAsync("Succeeded"));
            output.WriteLine(
                $"three members were serving the state of {time:u} {confirmed.Elapsed.TotalSeconds:0.0} s after the"
                    + $" confirmation"
            );

            Assert.Equal(
                (endpoint, earlier),
                (await KubernetesDemo.ClientEndpointAsync(Name), await BackedUpKeys.ReadAllAsync(endpoint))
            );
            Assert.InRange(await BackedUpKeys.RevisionAsync(endpoint), revision + 1_000_000_000, long.MaxValue);
            var watch = await endpoint.EtcdctlAsync(["watch", "key-3", $"--rev={revision}"], timeoutFactor: 10);
            Assert.Contains(
                "required revision has been compacted",
                watch.Output + watch.Error,
                StringComparison.Ordinal
            );
            var after = await StoreClusterFixture.UntilAsync(
                "a recent backup",
                status => StoreClusterFixture.Condition(status, "BackupReady") == "True",
                Name,
                within: WaitTimeout
            );
            Assert.NotEqual(before.GetProperty("clusterID").GetString(), after.GetProperty("clusterID").GetString());
            Assert.Equal([$"{Name}-4", $"{Name}-5", $"{Name}-6"], StoreClusterFixture.Members(after));
            // The previous volumes are retained.
            Assert.Equal(
                6,
                (await Kubectl.GetAsync("pvc", "-l", $"storecluster.io/cluster={Name}"))
                    .GetProperty("items")
                    .GetArrayLength()
            );
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storerestore", RestoreName, "--ignore-not-found");
            await Kubectl.RunAsync("delete", "storecluster", Name, "--ignore-not-found", "--timeout=60s");
            await Kubectl.RunAsync("delete", "secret", Secret, "--ignore-not-found");
            await Certificates.DeleteAsync();
        }
    }

    static Task ApplyAsync(ObjectServer bucket) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 3
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              tls: {{Certificates.Spec}}
              backup:
                target: {{bucket.Target(Secret)}}
                encryptionKeySecretRef: {name: {{Secret}} }
                recoveryPointSeconds: 60
            """
        );

    /// <summary>
    /// Creates a StoreRestore for the given time, checks the confirmation value that it requires, and confirms it.
    /// </summary>
    static async Task<Stopwatch> ConfirmAsync(DateTimeOffset time)
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreRestore
            metadata: {name: {{RestoreName}}, namespace: default}
            spec: {clusterRef: {name: {{Name}} }, time: "{{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}}"}
            """
        );
        Assert.Contains(
            $"{Name}@incarnation=1",
            await WaitForPhaseAsync("AwaitingConfirmation"),
            StringComparison.Ordinal
        );
        await RestoreSteps.ConfirmAsync(RestoreName, Name);
        return Stopwatch.StartNew();
    }

    static Task<string> WaitForPhaseAsync(string wanted) => RestoreSteps.UntilAsync(RestoreName, wanted, WaitTimeout);
}
