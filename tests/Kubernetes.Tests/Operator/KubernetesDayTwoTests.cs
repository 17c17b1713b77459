using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Tests day-2 operations: suspending and resuming a cluster through Helm, and moving it to another StorageClass.
/// </summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesOperator)]
public sealed class KubernetesDayTwoTests(ITestOutputHelper output)
{
    const string Name = "day-two";
    const string OtherClass = "day-two-volumes";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The pods run with a user ID that does not exist in the image, as on OpenShift.</summary>
    [Fact]
    public async Task Helm_waits_for_suspend_and_resume_and_a_StorageClass_change_loses_no_writes()
    {
        await using var release = new HelmRelease(Name, Path.Combine(Repository.Root, "charts/store-cluster"));
        try
        {
            await release.UpgradeAndWaitAsync(Values(suspend: false));
            await using var client = new WritingClient(await KubernetesDemo.ClientEndpointAsync(Name));
            await client.WaitForNextWriteAsync();

            // The test does no polling of its own, so the cluster must have reached each state by the time Helm
            // returns.
            await release.UpgradeAndWaitAsync(Values(suspend: true));
            var suspended = await StoreClusterFixture.StatusAsync(Name);
            Assert.Equal(
                ("Suspended", "False"),
                (StoreClusterFixture.Reason(suspended, "Ready"), StoreClusterFixture.Condition(suspended, "Available"))
            );
            Assert.Empty(await PodsAndBudgetsAsync());
            await release.UpgradeAndWaitAsync(Values(suspend: false));
            var resumed = await StoreClusterFixture.StatusAsync(Name);
            Assert.Equal("MembersReady", StoreClusterFixture.Reason(resumed, "Ready"));
            Assert.Contains("poddisruptionbudget", await PodsAndBudgetsAsync(), StringComparison.Ordinal);
            var former = StoreClusterFixture.Members(resumed);
            await AssertNoWritesLostAsync(client, "suspend and resume");

            await CopyDefaultClassAsync();
            await PatchAsync($$"""{"storage": {"storageClassName": "{{OtherClass}}"} }""");
            var moved = await StoreClusterFixture.UntilAsync(
                "a member on a new volume",
                status =>
                    StoreClusterFixture.Ready(status)
                    && StoreClusterFixture.Members(status) is [var one]
                    && !former.Contains(one),
                Name,
                within: WaitTimeout
            );
            await AssertNoWritesLostAsync(client, "StorageClass change");
            Assert.Equal(
                OtherClass,
                await Kubectl.RunAsync(
                    "get",
                    "pvc",
                    $"data-{StoreClusterFixture.Members(moved)[0]}-0",
                    "-o",
                    "jsonpath={.spec.storageClassName}"
                )
            );
        }
        finally
        {
            await DeleteAsync();
            await Kubectl.RunAsync("delete", "storageclass,pv", OtherClass, "--ignore-not-found");
        }
    }

    static Task<string> PodsAndBudgetsAsync() =>
        Kubectl.RunAsync("get", "pods,poddisruptionbudgets", "-l", $"storecluster.io/cluster={Name}", "-o", "name");

    async Task AssertNoWritesLostAsync(WritingClient client, string after)
    {
        await client.WaitForNextWriteAsync();
        await client.AssertNoWritesLostAsync();
        output.WriteLine(
            $"{after}: {client.Acknowledged} writes, longest pause {client.TakeLongestStall().TotalSeconds:0.0} s"
        );
    }

    static Task PatchAsync(string spec) => StoreClusterFixture.PatchAsync(spec, Name);

    static string Values(bool suspend) =>
        $$"""
            spec:
              replicas: 1
              suspend: {{(suspend ? "true" : "false")}}
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              podTemplate:
                spec:
                  securityContext: {runAsUser: 1000680000, runAsGroup: 1000680000, fsGroup: 1000680000}
            """;

    static async Task DeleteAsync() =>
        await Kubectl.RunAsync("delete", "storecluster", Name, "--ignore-not-found", "--timeout=60s");

    /// <summary>Creates a copy of the default StorageClass under another name.</summary>
    static async Task CopyDefaultClassAsync()
    {
        var classes = (await Kubectl.GetAsync("storageclass")).GetProperty("items").EnumerateArray().ToList();
        var defaultClass = classes.FirstOrDefault(one =>
            one.GetProperty("metadata").TryGetProperty("annotations", out var annotations)
            && annotations.TryGetProperty("storageclass.kubernetes.io/is-default-class", out var isDefault)
            && isDefault.GetString() == "true"
        );
        var copy = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(defaultClass.GetRawText())!;
        copy["metadata"] = JsonSerializer.SerializeToElement(new { name = OtherClass });
        await Kubectl.ApplyAsync(JsonSerializer.Serialize(copy));
        await CreateVolumeAsync(Path.Combine(KubernetesDemo.Cluster.DirectoryPath, "volumes", OtherClass));
    }

    /// <summary>Creates a PersistentVolume, because the provisioner supports only its own classes.</summary>
    static async Task CreateVolumeAsync(string directory)
    {
        Directory.CreateDirectory(directory);
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: {{OtherClass}}}
            spec:
              storageClassName: {{OtherClass}}
              capacity: {storage: 1Gi}
              accessModes: [ReadWriteOnce]
              persistentVolumeReclaimPolicy: Retain
              local: {path: {{directory}} }
              nodeAffinity:
                required:
                  nodeSelectorTerms:
                    - matchExpressions: [{key: kubernetes.io/os, operator: In, values: [linux]}]
            """
        );
    }
}
