using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Tests manual edits and resource quotas on a single-member cluster while a client writes.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesReconcileTests
{
    const string Name = "reconciled";

    [Fact]
    [Soak(Shard.KubernetesOperator)]
    public async Task An_edited_Service_is_corrected_and_a_full_quota_allows_a_restart_but_not_a_larger_pod()
    {
        try
        {
            await ApplyAsync();
            await StoreClusterFixture.UntilAsync("a ready member", StoreClusterFixture.Ready, Name);
            var endpoint = await KubernetesDemo.ClientEndpointAsync(Name);
            await using var client = new WritingClient(endpoint);
            await client.WaitForNextWriteAsync();

            await BreakServiceAsync(endpoint);
            await ExceedQuotaAsync(client);
            await RestartAsync();
            await client.WaitForNextWriteAsync();
            await client.AssertNoWritesLostAsync();
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster,resourcequota,priorityclass", Name, "--ignore-not-found");
        }
    }

    /// <summary>
    /// Breaks the Service while reconciliation is paused, so that the test can observe the outage before the operator
    /// reverts the edit.
    /// </summary>
    static async Task BreakServiceAsync(ClientEndpoint endpoint)
    {
        await StoreClusterFixture.PatchAsync("""{"paused": true}""", Name);
        await StoreClusterFixture.UntilAsync("the pause", status => status.TryGetProperty("phase", out _), Name);
        await Kubectl.RunAsync("patch", "service", Name, "-p", """{"spec": {"selector": {"extra": "x"}}}""");
        await StoreClusterFixture.UntilAsync(
            "the outage",
            status => StoreClusterFixture.Condition(status, "Available") == "False",
            Name
        );

        await StoreClusterFixture.PatchAsync("""{"paused": false}""", Name);
        await StoreClusterFixture.UntilAsync(
            "recovery",
            status => StoreClusterFixture.Condition(status, "Available") == "True",
            Name
        );
        // Use a new connection, because the writing client's connection may have survived the edit.
        (await endpoint.EtcdctlAsync(["put", "greeting", "hello"])).Succeeded();
        await Kubectl.UntilAsync(
            async () =>
                await Kubectl.RunAsync("get", "events", "--field-selector=reason=DriftCorrected") is var events
                && Array.Exists(events.Split('\n'), IsSelectorCorrection)
                    ? null
                    : $"no DriftCorrected event for the Service: {events}",
            TimeSpan.FromMinutes(1)
        );

        static bool IsSelectorCorrection(string line) =>
            line.Contains($"Service {Name}:", StringComparison.Ordinal)
            && line.Contains("spec.selector.extra", StringComparison.Ordinal);
    }

    static async Task ExceedQuotaAsync(WritingClient client)
    {
        var pod = await PodAsync();
        await StoreClusterFixture.PatchAsync(Memory("4Gi"), Name);
        var status = await StoreClusterFixture.UntilAsync(
            "the Stalled condition",
            status => StoreClusterFixture.Reason(status, "Stalled") == "QuotaExceeded",
            Name
        );
        Assert.Matches($@"ResourceQuota {Name} [^""]*limits\.memory [^""]*512Mi", $"{status}");
        await client.WaitForNextWriteAsync();
        await StoreClusterFixture.PatchAsync(Memory("512Mi"), Name);
        await StoreClusterFixture.UntilAsync("a ready member", StoreClusterFixture.Ready, Name);
        Assert.Equal(pod, await PodAsync());
    }

    static async Task RestartAsync()
    {
        var pod = await PodAsync();
        await Kubectl.RunAsync("annotate", "storecluster", Name, "kubectl.kubernetes.io/restartedAt=now");
        await StoreClusterFixture.UntilAsync(
            "the restart",
            status => status.TryGetProperty("restartedAt", out _),
            Name
        );
        Assert.NotEqual(pod, await PodAsync());
        // The pod must not have an emptyDir volume, because kubectl drain does not evict such pods.
        Assert.DoesNotContain("emptyDir", $"{await Kubectl.GetAsync("pod", $"{Name}-1-0")}", StringComparison.Ordinal);
    }

    static string Memory(string limit) =>
        JsonSerializer.Serialize(new { resources = new { limits = new { memory = limit } } });

    static Task<string> PodAsync() => Kubectl.RunAsync("get", "pod", $"{Name}-1-0", "-o", "jsonpath={.metadata.uid}");

    /// <summary>
    /// Creates the cluster and its quota. The quota is scoped to a priority class, so that it does not affect the pods
    /// of other tests.
    /// </summary>
    static Task ApplyAsync() =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: scheduling.k8s.io/v1
            kind: PriorityClass
            metadata: {name: {{Name}} }
            value: 0
            ---
            apiVersion: v1
            kind: ResourceQuota
            metadata: {name: {{Name}}, namespace: default}
            spec:
              hard: {limits.memory: 512Mi}
              scopeSelector:
                matchExpressions: [{scopeName: PriorityClass, operator: In, values: [{{Name}}]}]
            ---
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 1
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              resources: {limits: {memory: 512Mi} }
              podTemplate: {spec: {priorityClassName: {{Name}} } }
            """
        );
}
