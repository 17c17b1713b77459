using System.Text.Json;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Manual edits and quotas, on one member that serves a writing client.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesReconcileTests(KubernetesDemo demo)
{
    const string Name = "reconciled";

    [Fact]
    public async Task An_edited_Service_serves_again_and_a_full_quota_permits_a_restart_but_no_larger_pod()
    {
        demo.RequireKubernetes();
        try
        {
            await ApplyAsync();
            await OperatedCluster.UntilAsync("member that serves", OperatedCluster.Ready, Name);
            var endpoint = await demo.ClientEndpointAsync(Name);
            await using var client = new WritingClient(endpoint);
            await client.AnsweredAsync();

            await BreakServiceAsync(endpoint);
            await ExceedQuotaAsync(client);
            await RestartAsync();
            await client.AnsweredAsync();
            await client.RequireAllAsync();
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster,resourcequota,priorityclass", Name, "--ignore-not-found");
        }
    }

    /// <summary>The pause holds the correction back, so that the outage can be seen.</summary>
    static async Task BreakServiceAsync(ClientEndpoint endpoint)
    {
        await OperatedCluster.PatchAsync("""{"paused": true}""", Name);
        await OperatedCluster.UntilAsync("pause", status => status.TryGetProperty("phase", out _), Name);
        await Kubectl.RunAsync("patch", "service", Name, "-p", """{"spec": {"selector": {"extra": "x"}}}""");
        await OperatedCluster.UntilAsync(
            "outage",
            status => OperatedCluster.Condition(status, "Available") == "False",
            Name
        );

        await OperatedCluster.PatchAsync("""{"paused": false}""", Name);
        await OperatedCluster.UntilAsync(
            "recovery",
            status => OperatedCluster.Condition(status, "Available") == "True",
            Name
        );
        // On a new connection: the writing client's connection may have outlived the edit.
        (await endpoint.EtcdctlAsync(["put", "greeting", "hello"])).Succeeded();
        await Kubectl.UntilAsync(
            async () =>
                (await Kubectl.RunAsync("get", "events", "--field-selector=reason=DriftCorrected")).Contains(
                    $"Service {Name}: restored spec.selector.extra",
                    StringComparison.Ordinal
                )
                    ? null
                    : "no event",
            TimeSpan.FromMinutes(1)
        );
    }

    static async Task ExceedQuotaAsync(WritingClient client)
    {
        var pod = await PodAsync();
        await OperatedCluster.PatchAsync(Memory("4Gi"), Name);
        var status = await OperatedCluster.UntilAsync(
            "stall",
            status => OperatedCluster.Reason(status, "Stalled") == "QuotaExceeded",
            Name
        );
        Assert.Contains($"ResourceQuota {Name} limits limits.memory to 512Mi", $"{status}", StringComparison.Ordinal);
        await client.AnsweredAsync();
        await OperatedCluster.PatchAsync(Memory("512Mi"), Name);
        await OperatedCluster.UntilAsync("member that serves", OperatedCluster.Ready, Name);
        Assert.Equal(pod, await PodAsync());
    }

    static async Task RestartAsync()
    {
        var pod = await PodAsync();
        await Kubectl.RunAsync("annotate", "storecluster", Name, "kubectl.kubernetes.io/restartedAt=now");
        await OperatedCluster.UntilAsync("restart", status => status.TryGetProperty("restartedAt", out _), Name);
        Assert.NotEqual(pod, await PodAsync());
        // kubectl drain refuses to evict a pod that has one.
        Assert.DoesNotContain("emptyDir", $"{await Kubectl.GetAsync("pod", $"{Name}-1-0")}", StringComparison.Ordinal);
    }

    static string Memory(string limit) =>
        JsonSerializer.Serialize(new { resources = new { limits = new { memory = limit } } });

    static Task<string> PodAsync() => Kubectl.RunAsync("get", "pod", $"{Name}-1-0", "-o", "jsonpath={.metadata.uid}");

    /// <summary>The priority class keeps the quota from applying to other tests' pods.</summary>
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
