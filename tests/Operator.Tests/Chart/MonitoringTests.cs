using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace Operator.Tests;

/// <summary>What the chart ships for Prometheus and Grafana. Needs promtool, which comes with Debian's Prometheus, and
/// says so when it is not there.</summary>
public sealed partial class MonitoringTests
{
    static readonly string Monitoring = Repository.At("charts", "store-operator", "monitoring");

    [Fact]
    public Task Prometheus_accepts_the_alert_rules() =>
        PromtoolAsync("check", "rules", "--lint-fatal", Path.Combine(Monitoring, "rules.yaml"));

    [Fact]
    public Task Alerts_come_when_they_should_and_not_before() =>
        PromtoolAsync("test", "rules", Repository.At("tests", "Operator.Tests", "Chart", "alerts.test.yaml"));

    [Fact]
    public void Each_alert_says_what_to_do()
    {
        var alerts = File.ReadAllText(Path.Combine(Monitoring, "rules.yaml")).Split("- alert: ")[1..];
        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert => Assert.Contains(" description: ", alert, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Prometheus_accepts_every_expression_of_the_dashboards()
    {
        var rules = new
        {
            groups = new[]
            {
                new
                {
                    name = "dashboards",
                    rules = Expressions().Select((expr, number) => new { record = $"panel_{number}", expr }),
                },
            },
        };
        var file = Path.Combine(Path.GetTempPath(), $"dashboards-{Guid.NewGuid():n}.yaml");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(rules), TestContext.Current.CancellationToken);
        try
        {
            await PromtoolAsync("check", "rules", file);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Alerts_and_dashboards_name_no_metric_of_ours_that_does_not_exist()
    {
        // The references are generated from the registered instruments, and their own tests keep them current.
        var references =
            File.ReadAllText(Repository.At("operator", "docs", "reference.md"))
            + File.ReadAllText(Repository.At("store", "docs", "reference.md"));
        var texts = Expressions().Append(File.ReadAllText(Path.Combine(Monitoring, "rules.yaml")));
        var named = texts
            .SelectMany(text => OwnMetric().Matches(text))
            .Select(match => HistogramPart().Replace(match.Value, ""))
            .Distinct()
            .ToList();
        Assert.NotEmpty(named);
        Assert.All(named, metric => Assert.Contains($"`{metric}`", references, StringComparison.Ordinal));
    }

    /// <summary>Every process has some of the metrics that it shows, such as its memory.</summary>
    [Fact]
    public void With_all_clusters_chosen_the_dashboard_of_the_store_shows_those_that_it_lists()
    {
        var dashboard = JsonNode.Parse(File.ReadAllText(Path.Combine(Monitoring, "dashboards", "store.json")))!;
        var job = dashboard["templating"]!["list"]!.AsArray().Single(variable => (string?)variable!["name"] == "job")!;
        var all = (string)job["allValue"]!;
        Assert.Contains($"{{job=~\"{all}\"}}", (string)job["query"]!["query"]!, StringComparison.Ordinal);
    }

    /// <summary>The alerts choose by job, and group by namespace, cluster and pod.</summary>
    [Theory]
    [InlineData("metrics", "etcd/shop/orders")]
    [InlineData("backup", "backup/shop/orders")]
    [InlineData("client", null)]
    public async Task Without_the_Prometheus_operator_the_job_of_the_page_gives_members_and_agents_their_labels(
        string port,
        string? job
    )
    {
        // In place of a Kubernetes, what Prometheus would learn from it.
        var pod = $$"""
            static_configs: [{ targets: ["10.1.2.3:1"], labels: {
                  __meta_kubernetes_namespace: shop, __meta_kubernetes_pod_label_storecluster_io_cluster: orders,
                  __meta_kubernetes_pod_name: orders-1-0, __meta_kubernetes_pod_container_port_name: {{port}} } }]
            """;
        var config = ScrapeConfig("operator/docs/monitor.md")
            .Replace("kubernetes_sd_configs: [{ role: pod }]", pod, StringComparison.Ordinal);
        var labels = Assert.Single(await LabelsAsync(config, "storeclusters"));
        Assert.Equal(
            job is null ? [] : [job, "shop", "orders", "orders-1-0"],
            new[] { "job", "namespace", "cluster", "pod" }.Select(name => (string?)labels?[name]).OfType<string>()
        );
    }

    /// <summary>Some alerts divide one metric by another of the same pod: without that label none of several members
    /// would be told of.</summary>
    [Theory]
    [InlineData("etcd/store", 2379)]
    [InlineData("backup/store", 2385)]
    public async Task Without_Kubernetes_each_member_has_a_pod_of_its_own(string job, int port) =>
        Assert.Equal(
            Enumerable.Range(1, 3).Select(number => (job, $"10.0.0.{number}:{port}")),
            (await LabelsAsync(ScrapeConfig("store/docs/monitor.md"), job)).Select(labels =>
                ((string)labels!["job"]!, (string)labels["pod"]!)
            )
        );

    static string ScrapeConfig(string page) =>
        ScrapeBlock().Match(File.ReadAllText(Repository.At(page))).Groups[1].Value;

    /// <summary>Of each target; null where it is dropped.</summary>
    static async Task<IReadOnlyList<JsonObject?>> LabelsAsync(string config, string job)
    {
        var file = Path.Combine(Path.GetTempPath(), $"scrape-{Guid.NewGuid():n}.yaml");
        await File.WriteAllTextAsync(file, config, TestContext.Current.CancellationToken);
        try
        {
            var told = await PromtoolAsync("check", "service-discovery", "--timeout=1s", file, job);
            return [.. JsonNode.Parse(told)!.AsArray().Select(target => target!["labels"] as JsonObject)];
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>As Grafana would send them, with everything chosen.</summary>
    static List<string> Expressions() =>
        [
            .. from file in Directory
                .GetFiles(Path.Combine(Monitoring, "dashboards"), "*.json")
                .Order(StringComparer.Ordinal)
            from panel in JsonDocument.Parse(File.ReadAllText(file)).RootElement.GetProperty("panels").EnumerateArray()
            from target in panel.GetProperty("targets").EnumerateArray()
            select GrafanaVariable()
                .Replace(
                    target.GetProperty("expr").GetString()!.Replace("$__rate_interval", "1m", StringComparison.Ordinal),
                    ".*"
                ),
        ];

    static async Task<string> PromtoolAsync(params string[] arguments)
    {
        Assert.SkipUnless(Promtool is not null, "promtool is missing: install Prometheus");
        using var process = Process.Start(
            new ProcessStartInfo(Promtool!, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(process.ExitCode == 0, await output + await error);
        return await output;
    }

    static string? Promtool =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "promtool"))
            .FirstOrDefault(File.Exists);

    [GeneratedRegex(@"^```\n(scrape_configs:.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex ScrapeBlock();

    [GeneratedRegex(@"\$[a-z]+")]
    private static partial Regex GrafanaVariable();

    [GeneratedRegex(@"\b(storeoperator|store_backup|controller_runtime|workqueue|rest_client|leader_election)_[a-z_]+")]
    private static partial Regex OwnMetric();

    [GeneratedRegex("_(bucket|sum|count)$")]
    private static partial Regex HistogramPart();
}
