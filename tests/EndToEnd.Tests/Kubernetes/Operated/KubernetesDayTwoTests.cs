using System.Text.Json;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// What a cluster is asked for after its first day: to sleep, to move to other volumes, to wait with an update; and the
/// API that it is asked by.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesDayTwoTests(KubernetesDemo demo, ITestOutputHelper output)
{
    const string Name = "day-two";
    const string OtherClass = "day-two-volumes";

    static readonly TimeSpan Soon = TimeSpan.FromMinutes(3);

    /// <summary>Under a user id that the image does not know, as on OpenShift.</summary>
    [Fact]
    public async Task Helm_waits_for_suspend_and_resume_and_the_cluster_then_moves_to_other_volumes_under_writes()
    {
        demo.RequireKubernetes();
        await using var release = new HelmRelease(Name);
        try
        {
            await release.UpgradeAndWaitAsync(Spec(suspend: false));
            await using var client = new WritingClient(await demo.ClientEndpointAsync(Name));
            await client.AnsweredAsync();

            // Helm's wait is the only one: each state must be reached when it returns.
            await release.UpgradeAndWaitAsync(Spec(suspend: true));
            var suspended = await OperatedCluster.StatusAsync(Name);
            Assert.Equal(
                ("Suspended", "False"),
                (OperatedCluster.Reason(suspended, "Ready"), OperatedCluster.Condition(suspended, "Available"))
            );
            Assert.Empty(await PodsAndBudgetsAsync());
            await release.UpgradeAndWaitAsync(Spec(suspend: false));
            var resumed = await OperatedCluster.StatusAsync(Name);
            Assert.Equal("MembersReady", OperatedCluster.Reason(resumed, "Ready"));
            Assert.Contains("poddisruptionbudget", await PodsAndBudgetsAsync(), StringComparison.Ordinal);
            var former = OperatedCluster.Members(resumed);
            await KeptAsync(client, "suspended and resumed");

            await CopyDefaultClassAsync();
            await PatchAsync($$"""{"storage": {"storageClassName": "{{OtherClass}}"} }""");
            var moved = await OperatedCluster.UntilAsync(
                "member with another volume",
                status =>
                    OperatedCluster.Ready(status)
                    && OperatedCluster.Members(status) is [var one]
                    && !former.Contains(one),
                Name,
                within: Soon
            );
            await KeptAsync(client, "a new StorageClass");
            Assert.Equal(
                OtherClass,
                await Kubectl.RunAsync(
                    "get",
                    "pvc",
                    $"data-{OperatedCluster.Members(moved)[0]}-0",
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

    async Task KeptAsync(WritingClient client, string after)
    {
        await client.AnsweredAsync();
        await client.RequireAllAsync();
        output.WriteLine(
            $"{after}: {client.Acknowledged} writes, {client.TakeLongestStall().TotalSeconds:0.0} s without one"
        );
    }

    static Task PatchAsync(string spec) => OperatedCluster.PatchAsync(spec, Name);

    static string Spec(bool suspend) =>
        $$"""
            replicas: 1
            suspend: {{(suspend ? "true" : "false")}}
            storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
            podTemplate:
              spec:
                securityContext: {runAsUser: 1000680000, runAsGroup: 1000680000, fsGroup: 1000680000}
            """;

    static async Task DeleteAsync() =>
        await Kubectl.RunAsync("delete", "storecluster", Name, "--ignore-not-found", "--timeout=60s");

    /// <summary>The default StorageClass once more, under another name.</summary>
    static async Task CopyDefaultClassAsync()
    {
        var classes = (await Kubectl.GetAsync("storageclass")).GetProperty("items").EnumerateArray().ToList();
        var known = classes.FirstOrDefault(one =>
            one.GetProperty("metadata").TryGetProperty("annotations", out var annotations)
            && annotations.TryGetProperty("storageclass.kubernetes.io/is-default-class", out var isDefault)
            && isDefault.GetString() == "true"
        );
        var copy = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(known.GetRawText())!;
        copy["metadata"] = JsonSerializer.SerializeToElement(new { name = OtherClass });
        await Kubectl.ApplyAsync(JsonSerializer.Serialize(copy));
        if (Environment.GetEnvironmentVariable("KUBE_RUN") is { } run)
            await MakeVolumeAsync(Path.Combine(run, "volumes", OtherClass));
    }

    /// <summary>For a Kubernetes whose nodes are this machine, and whose provisioner knows one class alone.</summary>
    static async Task MakeVolumeAsync(string folder)
    {
        Directory.CreateDirectory(folder);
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
              local: {path: {{folder}} }
              nodeAffinity:
                required:
                  nodeSelectorTerms:
                    - matchExpressions: [{key: kubernetes.io/os, operator: In, values: [linux]}]
            """
        );
    }
}
