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
    public async Task Under_a_client_that_writes_a_cluster_of_a_random_user_sleeps_and_moves_to_other_volumes()
    {
        demo.RequireKubernetes();
        try
        {
            const string User = "runAsUser: 1000680000, runAsGroup: 1000680000, fsGroup: 1000680000";
            await ApplyAsync($"podTemplate: {{spec: {{securityContext: {{{User}}} }} }}");
            await OperatedCluster.UntilAsync("member that serves", OperatedCluster.Ready, Name);
            await using var client = new WritingClient(await demo.ClientEndpointAsync(Name));
            await client.AnsweredAsync();

            await PatchAsync("""{"suspend": true}""");
            await Kubectl.UntilAsync(
                async () =>
                    await Kubectl.RunAsync("get", "pods", "-l", $"storecluster.io/cluster={Name}", "-o", "name")
                        is { Length: > 0 } left
                        ? $"still there: {left}"
                        : null,
                Soon
            );
            await OperatedCluster.UntilAsync("sleep", status => Says(status, "Suspended"), Name);
            await PatchAsync("""{"suspend": false}""");
            var former = OperatedCluster.Members(
                await OperatedCluster.UntilAsync("member that serves again", OperatedCluster.Ready, Name)
            );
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
                    moved.GetProperty("members")[0].GetProperty("claim").GetString()!,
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

    static bool Says(JsonElement status, string type) => OperatedCluster.Condition(status, type) == "True";

    async Task KeptAsync(WritingClient client, string after)
    {
        await client.AnsweredAsync();
        await client.RequireAllAsync();
        output.WriteLine(
            $"{after}: {client.Acknowledged} writes, {client.TakeLongestStall().TotalSeconds:0.0} s without one"
        );
    }

    static Task PatchAsync(string spec) => OperatedCluster.PatchAsync(spec, Name);

    static Task ApplyAsync(string more) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 1
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              {{more}}
            """
        );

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
