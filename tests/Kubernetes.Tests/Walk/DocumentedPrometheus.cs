using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Runs Prometheus with the shipped rules and the configuration in the monitoring guide. It is conda-forge's build,
/// because Debian's lacks Kubernetes service discovery. It reaches the pods through the routes of the test cluster,
/// which does not enforce NetworkPolicies.
/// </summary>
sealed class DocumentedPrometheus : IDisposable
{
    const string Discovery = "kubernetes_sd_configs: [{ role: pod }]";

    /// <summary>The guide sets no intervals, and most faults are shorter than the default of a minute.</summary>
    const string Intervals = "global: {scrape_interval: 3s, scrape_timeout: 3s, evaluation_interval: 3s}\n";

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("prometheus-");
    readonly LoggedProcess process;
    readonly HttpClient http;

    DocumentedPrometheus(string program)
    {
        var configuration = Path.Combine(directory.FullName, "prometheus.yaml");
        File.WriteAllText(configuration, Intervals + ReadConfiguration());
        File.Copy(
            Repository.At("charts/store-operator/monitoring/rules.yaml"),
            Path.Combine(directory.FullName, "rules.yaml")
        );
        var address = $"127.0.0.1:{Ports.Allocate()}";
        string[] flags =
        [
            $"--config.file={configuration}",
            $"--storage.tsdb.path={directory.FullName}/data",
            $"--web.listen-address={address}",
        ];
        process = new LoggedProcess("Prometheus", new ProcessStartInfo(program, flags));
        http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{address}/") };
    }

    public static async Task<DocumentedPrometheus> StartAsync()
    {
        var installed = await Shell.RunAsync(Repository.At(".ci/conda"), ["prometheus"], null, TimeSpan.FromMinutes(5));
        var prometheus = new DocumentedPrometheus(Path.Combine(installed.Succeeded().Output.Trim(), "prometheus"));
        await prometheus.UntilAsync("storeoperator_build_info", series => series.Count > 0, "the operator is scraped");
        return prometheus;
    }

    /// <summary>Returns the labels of each series in the result.</summary>
    /// <exception cref="HttpRequestException">Prometheus is not ready or rejects the expression.</exception>
    public async Task<IReadOnlyList<JsonElement>> QueryAsync(string expression)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var response = await http.GetAsync(
            $"api/v1/query?query={Uri.EscapeDataString(expression)}",
            cancellation
        );
        var text = await response.Content.ReadAsStringAsync(cancellation);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{expression}: {text}");
        var result = JsonElement.Parse(text).GetProperty("data").GetProperty("result");
        return [.. result.EnumerateArray().Select(series => series.GetProperty("metric"))];
    }

    public Task UntilAsync(string expression, Func<IReadOnlyList<JsonElement>, bool> condition, string description) =>
        Wait.ForAsync(
            async () =>
                await QueryAsync(expression) is var series && condition(series)
                    ? null
                    : $"{expression} returns [{string.Join(", ", series)}]",
            problem => problem is null,
            TimeSpan.FromMinutes(3),
            description,
            isTransient: failure => failure is HttpRequestException
        );

    public void Dispose()
    {
        http.Dispose();
        process.Dispose();
        directory.Delete(recursive: true);
    }

    static string ReadConfiguration()
    {
        var block = File.ReadAllText(Repository.At("operator/docs/monitoring.md"))
            .Split("```\n")
            .Single(part => part.StartsWith("scrape_configs:", StringComparison.Ordinal));
        Assert.Contains(Discovery, block, StringComparison.Ordinal);
        return block.Replace(
            Discovery,
            $"kubernetes_sd_configs: [{{ role: pod, kubeconfig_file: {KubernetesDemo.Cluster.Kubeconfig} }}]",
            StringComparison.Ordinal
        );
    }
}
