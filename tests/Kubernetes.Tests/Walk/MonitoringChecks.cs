using System.Diagnostics;
using System.Text.Json;
using k8s.Models;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Checks the targets and alerts of a namespace. An alert is active while it is pending or firing. A disaster only has
/// to activate its alert, because most alerts fire after many minutes.
/// </summary>
sealed class MonitoringChecks(DocumentedPrometheus prometheus, string @namespace)
{
    readonly Stopwatch step = new();
    readonly List<string> expected = [];

    /// <summary>Selects the operator's alerts, and those that have the namespace as a label or in the job.</summary>
    string[] Scopes => ["alertname=~'StoreOperator.+'", $"namespace='{@namespace}'", $"job=~'.+/{@namespace}/.+'"];

    public void BeginStep()
    {
        expected.Clear();
        step.Restart();
    }

    public Task ExpectAlertAsync(string alert, string cluster)
    {
        expected.Add(alert);
        return prometheus.UntilAsync(
            $"ALERTS{{alertname='{alert}', namespace='{@namespace}', cluster='{cluster}'}}"
                + $" or ALERTS{{alertname='{alert}', job='etcd/{@namespace}/{cluster}'}}",
            series => series.Count > 0,
            $"{alert} is pending or firing for {cluster}"
        );
    }

    /// <summary>Waits until the alerts have cleared. If the step expected none, asserts that none has fired.</summary>
    public async Task EndStepAsync()
    {
        // A pending alert about a condition would satisfy the expectation of the next step.
        var names = string.Join('|', [.. expected, "StoreCluster.+", "StoreBackupTooOld"]);
        await UntilNoneAsync($"alertname=~'{names}'");
        if (expected.Count > 0)
        {
            await UntilNoneAsync("alertstate='firing'");
            return;
        }
        var window = $"{step.ElapsedMilliseconds}ms";
        var fired = await prometheus.QueryAsync(
            Union(scope => $"count_over_time(ALERTS{{{scope}, alertstate='firing'}}[{window}])")
        );
        Assert.True(fired.Count == 0, $"Alerts fired during a normal operation:\n{string.Join('\n', fired)}");
    }

    public async Task AssertEachMemberIsScrapedOnceAsync(IList<V1Pod> pods)
    {
        await UntilOneSeriesPerPodAsync($"etcd_server_has_leader{{namespace='{@namespace}'}}", pods);
        await UntilOneSeriesPerPodAsync($"up{{job=~'etcd/{@namespace}/.+'}} == 1", pods);
        await UntilOneSeriesPerPodAsync(
            $"up{{job=~'backup/{@namespace}/.+'}} == 1",
            pods.Where(pod => pod.Spec.Containers.Any(container => container.Name == PodSteps.Agent))
        );
    }

    /// <summary>Returns the active alerts, or the error that prevents reading them.</summary>
    public async Task<string> DescribeAlertsAsync()
    {
        try
        {
            return string.Join('\n', await prometheus.QueryAsync(Union(scope => $"ALERTS{{{scope}}}")));
        }
        catch (HttpRequestException failure)
        {
            return failure.Message;
        }
    }

    Task UntilOneSeriesPerPodAsync(string expression, IEnumerable<V1Pod> pods)
    {
        var names = pods.Select(pod => pod.Name()).Order(StringComparer.Ordinal).ToList();
        return prometheus.UntilAsync(
            expression,
            series => series.Select(PodOf).Order(StringComparer.Ordinal).SequenceEqual(names, StringComparer.Ordinal),
            $"exactly one series for each of {string.Join(", ", names)}"
        );
    }

    Task UntilNoneAsync(string matcher) =>
        prometheus.UntilAsync(
            Union(scope => $"ALERTS{{{scope}, {matcher}}}"),
            series => series.Count == 0,
            "the alerts have cleared"
        );

    string Union(Func<string, string> expression) => string.Join(" or ", Scopes.Select(expression));

    static string PodOf(JsonElement labels) => labels.TryGetProperty("pod", out var pod) ? $"{pod}" : "";
}
