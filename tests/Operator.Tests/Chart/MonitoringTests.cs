using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies the chart's alerting rules, runbook links and Grafana dashboards. Some tests require promtool and are
/// skipped if it is not installed. Debian ships promtool in its Prometheus packages.
/// </summary>
[Tier2]
public sealed partial class MonitoringTests
{
    const string Runbooks = "operator/docs/runbooks.md";

    static readonly string Monitoring = Repository.At("charts", "store-operator", "monitoring");

    [Fact]
    public Task Prometheus_accepts_the_alert_rules() =>
        PromtoolAsync("check", "rules", "--lint-fatal", Path.Combine(Monitoring, "rules.yaml"));

    [Fact]
    public Task Alerts_fire_at_the_expected_times() =>
        PromtoolAsync("test", "rules", Repository.At("tests", "Operator.Tests", "Chart", "alerts.test.yaml"));

    [Fact]
    public void Every_alert_has_a_description() =>
        Assert.All(Alerts().Values, rule => Assert.Contains(" description: ", rule, StringComparison.Ordinal));

    [Fact]
    public void Every_alert_links_to_its_own_runbook_entry()
    {
        var entries = RunbookEntries();
        Assert.All(Alerts(), alert =>
        {
            Assert.Contains(alert.Key, entries.Keys);
            var url = $"{Runbooks}#{alert.Key.ToLowerInvariant()}";
            Assert.Contains($" runbook_url: {url}\n", alert.Value, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Every_runbook_entry_has_an_alert() => Assert.Empty(RunbookEntries().Keys.Except(Alerts().Keys));

    [Fact]
    public async Task Prometheus_accepts_every_dashboard_expression()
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
    public void Alerts_and_dashboards_use_only_metrics_that_exist()
    {
        // The reference pages list every metric. They are generated from the registered instruments, and other tests
        // keep them up to date.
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

    /// <summary>Unrelated processes also export some of the dashboard's metrics, such as memory usage.</summary>
    [Fact]
    public void Selecting_all_clusters_in_the_member_dashboard_matches_only_the_listed_jobs()
    {
        var dashboard = JsonNode.Parse(File.ReadAllText(Path.Combine(Monitoring, "dashboards", "store.json")))!;
        var job = dashboard["templating"]!["list"]!.AsArray().Single(variable => (string?)variable!["name"] == "job")!;
        var all = (string)job["allValue"]!;
        Assert.Contains($"{{job=~\"{all}\"}}", (string)job["query"]!["query"]!, StringComparison.Ordinal);
    }

    /// <summary>The alerts select by job and group by namespace, cluster and pod.</summary>
    [Theory]
    [InlineData("metrics", "etcd/shop/orders")]
    [InlineData("backup", "backup/shop/orders")]
    [InlineData("client", null)]
    [InlineData("backup", "backup/shop/orders", "agent_of")]
    public async Task The_documented_Kubernetes_scrape_job_labels_members_and_backup_agents(
        string port,
        string? job,
        string label = "cluster"
    )
    {
        // A static target provides the labels that Kubernetes service discovery would return.
        var pod = $$"""
            static_configs: [{ targets: ["10.1.2.3:1"], labels: {
                  __meta_kubernetes_namespace: shop, __meta_kubernetes_pod_label_storecluster_io_{{label}}: orders,
                  __meta_kubernetes_pod_name: orders-1-0, __meta_kubernetes_pod_container_port_name: {{port}} } }]
            """;
        var config = ScrapeConfig("operator/docs/monitoring.md")
            .Replace("kubernetes_sd_configs: [{ role: pod }]", pod, StringComparison.Ordinal);
        var labels = Assert.Single(await LabelsAsync(config, "storeclusters"));
        Assert.Equal(
            job is null ? [] : [job, "shop", "orders", "orders-1-0"],
            new[] { "job", "namespace", "cluster", "pod" }.Select(name => (string?)labels?[name]).OfType<string>()
        );
    }

    /// <summary>These pods have scrape annotations, so such a job would scrape them a second time.</summary>
    [Theory]
    [InlineData("storecluster_io_cluster: orders", true)]
    [InlineData("app_kubernetes_io_name: store-operator", true)]
    [InlineData("app_kubernetes_io_name: shop", false)]
    public async Task The_documented_exclusions_drop_only_members_and_the_operator(string label, bool isDropped)
    {
        var exclusions = File.ReadLines(Repository.At("operator", "docs", "monitoring.md"))
            .Where(line => line.StartsWith("- { source_labels:", StringComparison.Ordinal))
            .Select(line => line[2..]);
        var config = $$"""
            scrape_configs:
              - job_name: annotated
                static_configs: [{ targets: ["10.1.2.3:1"], labels: { __meta_kubernetes_pod_label_{{label}} } }]
                relabel_configs: [{{string.Join(", ", exclusions)}}]
            """;
        Assert.Equal(isDropped, Assert.Single(await LabelsAsync(config, "annotated"))?["job"] is null);
    }

    /// <summary>
    /// Some alerts join two metrics on the pod label. If that label is not unique, these alerts never fire for a
    /// cluster with multiple members.
    /// </summary>
    [Theory]
    [InlineData("etcd/store", 2379)]
    [InlineData("backup/store", 2385)]
    public async Task The_standalone_scrape_jobs_set_a_unique_pod_label(string job, int port) =>
        Assert.Equal(
            Enumerable.Range(1, 3).Select(number => (job, $"10.0.0.{number}:{port}")),
            (await LabelsAsync(ScrapeConfig("store/docs/monitoring.md"), job)).Select(labels =>
                ((string)labels!["job"]!, (string)labels["pod"]!)
            )
        );

    static Dictionary<string, string> Alerts() => Sections(Path.Combine(Monitoring, "rules.yaml"), "- alert: ");

    static Dictionary<string, string> RunbookEntries() => Sections(Repository.At(Runbooks), "\n## ");

    /// <summary>Splits a file at each marker and returns the sections, keyed by their first line.</summary>
    static Dictionary<string, string> Sections(string path, string marker)
    {
        var sections = File.ReadAllText(path).Split(marker)[1..];
        Assert.NotEmpty(sections);
        return sections.ToDictionary(section => section.Split('\n')[0], StringComparer.Ordinal);
    }

    static string ScrapeConfig(string page) =>
        ScrapeBlock().Match(File.ReadAllText(Repository.At(page))).Groups[1].Value;

    /// <summary>Returns the labels of each target, or <c>null</c> for a dropped target.</summary>
    static async Task<IReadOnlyList<JsonObject?>> LabelsAsync(string config, string job)
    {
        var file = Path.Combine(Path.GetTempPath(), $"scrape-{Guid.NewGuid():n}.yaml");
        await File.WriteAllTextAsync(file, config, TestContext.Current.CancellationToken);
        try
        {
            var output = await PromtoolAsync("check", "service-discovery", "--timeout=1s", file, job);
            return [.. JsonNode.Parse(output)!.AsArray().Select(target => target!["labels"] as JsonObject)];
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>Returns the dashboard queries as Grafana sends them when every variable is set to All.</summary>
    static List<string> Expressions() =>
        [
            .. from file in Directory
                .GetFiles(Path.Combine(Monitoring, "dashboards"), "*.json")
                .Order(StringComparer.Ordinal)
            from panel in JsonElement.Parse(File.ReadAllText(file)).GetProperty("panels").EnumerateArray()
            from target in panel.GetProperty("targets").EnumerateArray()
            select GrafanaVariable()
                .Replace(
                    target.GetProperty("expr").GetString()!.Replace("$__rate_interval", "1m", StringComparison.Ordinal),
                    ".*"
                ),
        ];

    static async Task<string> PromtoolAsync(params string[] arguments)
    {
        Prerequisite.RequireTier2("promtool");
        return (await Shell.RunAsync("promtool", arguments, null, TimeSpan.FromMinutes(5))).Succeeded().Output;
    }

    [GeneratedRegex(@"^```\n(scrape_configs:.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex ScrapeBlock();

    [GeneratedRegex(@"\$[a-z]+")]
    private static partial Regex GrafanaVariable();

    [GeneratedRegex(
        @"\b(storeoperator|storecluster|store_backup|controller_runtime|workqueue|rest_client|leader_election)_[a-z_]+"
    )]
    private static partial Regex OwnMetric();

    [GeneratedRegex("_(bucket|sum|count)$")]
    private static partial Regex HistogramPart();
}
