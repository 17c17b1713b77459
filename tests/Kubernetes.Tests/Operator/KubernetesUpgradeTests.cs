using System.Text.Json;
using Xunit;
using static Kubernetes.Tests.StoreClusterFixture;

namespace Kubernetes.Tests;

/// <summary>Upgrades real pods from the last release to this version and its feature level.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesUpgrades)]
public sealed class KubernetesUpgradeTests(ITestOutputHelper output) : IAsyncLifetime
{
    const string Cluster = "upgraded";

    string previous = "";
    string next = "";

    public async ValueTask InitializeAsync()
    {
        previous = await VersionImage.LoadAsync(Binaries.PreviousStore, "previous");
        next = await VersionImage.LoadAsync(Binaries.Store, "next");
        // Members of version 0.1.0 would connect to each other through the proxy.
        await StrictNamespace.RelaxAsync("default");
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Cluster}}, namespace: default}
            spec:
              replicas: 3
              image: {{previous}}
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
            """
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Kubectl.RunAsync("delete", "storecluster", Cluster, "--ignore-not-found", "--timeout=60s");
        await StrictNamespace.CreateAsync("default");
    }

    [Fact]
    public async Task An_upgrade_is_rolled_back_repeated_and_finalized_and_the_previous_image_is_then_rejected()
    {
        await UntilAllRunAsync(previous, level: 1);
        await using var client = new WritingClient(await KubernetesDemo.ClientEndpointAsync(Cluster));

        await UpgradeOneMemberAsync();
        await client.WaitForNextWriteAsync();
        await SetImageAsync(previous);
        await UntilAllRunAsync(previous, level: 1);
        await SetImageAsync(next);
        await UntilAllRunAsync(next, level: 1, available: 2);
        var version = Shell.Run(Binaries.Store, "--version").Succeeded().Output;
        await UntilAsync(
            "the new version",
            now => version.Contains($"Store Version: {now.GetProperty("version")}\n", StringComparison.Ordinal),
            Cluster
        );
        await client.WaitForNextWriteAsync();

        var pods = await PodIdentitiesAsync();
        using var shell = new Workstation(("upgrade", "default"));
        await shell.RunAsync($"kubectl storecluster finalize {Cluster} --yes");
        await UntilAllRunAsync(next, level: 2);

        await SetImageAsync(previous);
        var rejected = await UntilAsync("a rejection", now => Reason(now, "Stalled") == "ImageIncompatible", Cluster);
        Assert.Equal(("False", "True"), (Condition(rejected, "Ready"), Condition(rejected, "Available")));
        await client.WaitForNextWriteAsync();
        await SetImageAsync(next);
        await UntilAllRunAsync(next, level: 2);
        Assert.Equal(pods, await PodIdentitiesAsync());
        Assert.DoesNotContain("image-check-", await Kubectl.RunAsync("get", "pods", "-o", "name"));

        await client.AssertNoWritesLostAsync();
        output.WriteLine($"{client.Acknowledged} writes, longest pause {client.TakeLongestStall().TotalSeconds:0.0} s");
    }

    /// <summary>A long minReadySeconds stops the rolling update after its first member.</summary>
    async Task UpgradeOneMemberAsync()
    {
        await PatchAsync($$"""{"image": "{{next}}", "update": {"minReadySeconds": 3600} }""", Cluster);
        await UntilAsync("one upgraded member", status => Blocked(status, "WaitingMinReady"), Cluster);
        Assert.Equal([next, previous, previous], (await ImagesAsync()).Order(StringComparer.Ordinal));
    }

    static Task SetImageAsync(string image) =>
        PatchAsync($$"""{"image": "{{image}}", "update": {"minReadySeconds": 1} }""", Cluster);

    static async Task UntilAllRunAsync(string image, int level, int? available = null)
    {
        await UntilAsync(
            $"three members with {image} at level {level}",
            status =>
                IsReadyWith(status, 3)
                && (Level(status, "featureLevel"), Level(status, "availableFeatureLevel")) == (level, available),
            Cluster
        );
        Assert.Equal([image, image, image], await ImagesAsync());
    }

    static int? Level(JsonElement status, string field) =>
        status.TryGetProperty(field, out var level) ? level.GetInt32() : null;

    static Task<string[]> ImagesAsync() => PodsAsync("spec.containers[0].image", Cluster);

    static async Task<string[]> PodIdentitiesAsync() =>
        [
            .. await PodsAsync("metadata.uid", Cluster),
            .. await PodsAsync("status.containerStatuses[*].containerID", Cluster),
        ];
}
