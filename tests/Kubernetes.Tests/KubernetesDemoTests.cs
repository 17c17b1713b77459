using System.Globalization;
using System.Text.Json;
using k8s;
using k8s.Models;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Checks the output of <c>make demo</c> on a real Kubernetes cluster, and inspects the resulting installation with
/// kubectl and a real Prometheus.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesDemoTests(KubernetesDemo demo, ITestOutputHelper output)
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void The_demo_writes_and_reads_a_key_and_recovers_from_a_deleted_pod()
    {
        Assert.Contains("hello from StoreCluster", demo.Output, StringComparison.Ordinal);
        Assert.Contains("5. Delete a pod", demo.Output, StringComparison.Ordinal);
        Assert.Contains("Left running", demo.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_demo_reports_when_the_sample_became_ready()
    {
        const string prefix = "  Ready ";
        var readyLine = Assert.Single(demo.Output.Split('\n'), line =>
            line.StartsWith(prefix, StringComparison.Ordinal)
            && line.EndsWith(" s after kubectl apply", StringComparison.Ordinal)
        );
        output.WriteLine(readyLine.Trim());
        Assert.InRange(
            int.Parse(readyLine[prefix.Length..].Split(' ')[0], CultureInfo.InvariantCulture),
            1,
            int.MaxValue
        );
    }

    [Fact]
    public async Task The_status_reports_three_ready_members_and_one_leader()
    {
        var cluster = await Kubectl.GetAsync("-f", "crds/examples/storecluster.yaml");
        var status = cluster.GetProperty("status");
        Assert.Equal(3, status.GetProperty("readyReplicas").GetInt32());
        Assert.Equal(3, status.GetProperty("members").GetArrayLength());
        Assert.Equal(
            cluster.GetProperty("metadata").GetProperty("generation").GetInt64(),
            status.GetProperty("observedGeneration").GetInt64()
        );
        var names = status
            .GetProperty("members")
            .EnumerateArray()
            .Select(member => member.GetProperty("name").GetString());
        Assert.Contains(status.GetProperty("leader").GetString(), names);
        Assert.All(["Ready", "Available"], type => Assert.Equal("True", Condition(status, type)));
    }

    [Fact]
    public async Task The_operator_and_the_members_run_with_proxy_variables_and_default_limits()
    {
        var pods = await Kubectl.ReadAsync(api => api.ListPodForAllNamespacesAsync(cancellationToken: Cancellation));
        var strict = pods.Items.Where(pod => pod.Namespace() is "default" or "store-system").ToList();
        Assert.Equal(2, strict.DistinctBy(pod => pod.Namespace()).Count());
        Assert.All(strict.SelectMany(pod => pod.Spec.Containers), container =>
        {
            Assert.Contains(container.Env, each => each is { Name: "HTTPS_PROXY", Value: StrictNamespace.Proxy });
            Assert.Contains("ephemeral-storage", container.Resources.Limits);
        });
    }

    [Fact]
    public async Task Prometheus_scrapes_the_operator_and_every_member()
    {
        await using var prometheus = await Prometheus.StartAsync(await Kubectl.GetAsync("pods", "-A"), Cancellation);
        await prometheus.UntilAsync("count(up{job=~\"etcd/.*\"} == 1)", 3, Cancellation);
        await prometheus.UntilAsync("count(up{job=\"store-operator\"} == 1) >= bool 1", 1, Cancellation);
        await prometheus.UntilAsync("sum(etcd_server_has_leader{job=~\"etcd/.*\"})", 3, Cancellation);
        await prometheus.UntilAsync("sum(etcd_server_is_leader{job=~\"etcd/.*\"})", 1, Cancellation);
        await prometheus.UntilAsync(
            "max(storeoperator_cluster_condition{type=\"Ready\",status=\"True\"})",
            1,
            Cancellation
        );
    }

    [Fact]
    public async Task The_operator_metrics_pass_the_promtool_checks()
    {
        var pods = (await Kubectl.GetAsync("pods", "-n", "store-system"))
            .GetProperty("items")
            .EnumerateArray()
            .Select(pod => pod.GetProperty("metadata").GetProperty("name").GetString());
        foreach (var pod in pods)
            Assert.Empty(
                await Promtool.CheckMetricsAsync(
                    await Kubectl.RunAsync(
                        "get",
                        "--raw",
                        $"/api/v1/namespaces/store-system/pods/{pod}:8080/proxy/metrics"
                    )
                )
            );
    }

    [Fact]
    public async Task Every_dashboard_query_returns_data()
    {
        await using var prometheus = await Prometheus.StartAsync(await Kubectl.GetAsync("pods", "-A"), Cancellation);
        await prometheus.UntilAsync("count(up{job=~\"etcd/.*\"} == 1)", 3, Cancellation);
        var panels =
            from file in Directory.GetFiles(
                Path.Combine(Repository.Root, "charts/store-operator/monitoring/dashboards"),
                "*.json"
            )
            // The demo has no backups or tenants. Store.Backup.Tests and Store.Server.Tests cover those dashboards.
            where Path.GetFileName(file) is not ("backups.json" or "tenants.json")
            let dashboard = JsonElement.Parse(File.ReadAllText(file))
            from panel in dashboard.GetProperty("panels").EnumerateArray()
            from target in panel.GetProperty("targets").EnumerateArray()
            select ExpandVariables(dashboard, target.GetProperty("expr").GetString()!);
        foreach (var expression in panels.ToList())
            await prometheus.UntilAnyAsync(expression, Cancellation);
    }

    [Fact]
    public async Task An_invalid_StoreCluster_is_rejected_by_the_schema()
    {
        var applied = await Kubectl.FileAsync(
            "apply",
            """
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: invalid, namespace: default}
            spec: {replicas: -3}
            """
        );
        Assert.NotEqual(0, applied.ExitCode);
        Assert.Contains("spec.replicas", applied.Error, StringComparison.Ordinal);
    }

    /// <summary>Returns the query that Grafana sends when "All" is selected for every variable.</summary>
    static string ExpandVariables(JsonElement dashboard, string expression)
    {
        var query = expression.Replace("$__rate_interval", "10s", StringComparison.Ordinal);
        foreach (var variable in dashboard.GetProperty("templating").GetProperty("list").EnumerateArray())
        {
            if (variable.TryGetProperty("allValue", out var all))
                query = query.Replace(
                    $"${variable.GetProperty("name").GetString()}",
                    all.GetString(),
                    StringComparison.Ordinal
                );
        }

        return query;
    }

    static string? Condition(JsonElement status, string type) =>
        status
            .GetProperty("conditions")
            .EnumerateArray()
            .Where(condition => condition.GetProperty("type").GetString() == type)
            .Select(condition => condition.GetProperty("status").GetString())
            .SingleOrDefault();
}
