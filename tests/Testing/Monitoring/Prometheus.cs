using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Testing;

/// <summary>
/// Runs Debian's Prometheus to scrape the pods that are annotated with <c>prometheus.io/scrape: "true"</c>, at the port
/// and path in their annotations. Debian's build has no Kubernetes service discovery, so this class generates a static
/// configuration from the annotations.
/// </summary>
public sealed class Prometheus : IAsyncDisposable
{
    readonly Process process;
    readonly string directory;
    readonly HttpClient http;

    Prometheus(Process process, string directory, HttpClient http) =>
        (this.process, this.directory, this.http) = (process, directory, http);

    public static Task<Prometheus> StartAsync(
        JsonElement pods,
        CancellationToken cancellationToken,
        string? rules = null
    ) =>
        StartAsync(
            pods.GetProperty("items").EnumerateArray().Where(IsScraped).Select(ScrapeConfig),
            cancellationToken,
            rules
        );

    /// <summary>Starts Prometheus.</summary>
    /// <param name="scrapes">The entries of <c>scrape_configs</c>.</param>
    /// <param name="rules">The content of a rule file, or <c>null</c> for no rules.</param>
    public static async Task<Prometheus> StartAsync(
        IEnumerable<object> scrapes,
        CancellationToken cancellationToken,
        string? rules = null
    )
    {
        var directory = Directory.CreateTempSubdirectory("prometheus-").FullName;
        var configuration = Path.Combine(directory, "prometheus.yaml");
        await File.WriteAllTextAsync(configuration, Configuration(scrapes), cancellationToken);
        await File.WriteAllTextAsync(Path.Combine(directory, "rules.yaml"), rules ?? "groups: []", cancellationToken);
        var port = Ports.Allocate();
        var start = new ProcessStartInfo(
            "prometheus",
            [
                $"--config.file={configuration}",
                $"--storage.tsdb.path={directory}/data",
                $"--web.listen-address=127.0.0.1:{port}",
                "--log.level=error",
            ]
        );
        return new(Shell.Start(start), directory, new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}/") });
    }

    /// <summary>Polls until the expression returns exactly one sample with the expected value.</summary>
    public Task UntilAsync(string expression, double wanted, CancellationToken cancellationToken) =>
        Wait.ForAsync(
            () => QueryAsync(expression, cancellationToken),
            result => result.GetArrayLength() == 1 && Value(result[0]) == wanted,
            TimeSpan.FromMinutes(3),
            $"{expression} is {wanted}",
            isTransient: failure => failure is HttpRequestException
        );

    /// <summary>Polls until the expression returns any sample.</summary>
    public Task UntilAnyAsync(string expression, CancellationToken cancellationToken) =>
        Wait.ForAsync(
            () => QueryAsync(expression, cancellationToken),
            result => result.GetArrayLength() > 0,
            TimeSpan.FromMinutes(3),
            $"{expression} returns data"
        );

    /// <exception cref="HttpRequestException">Prometheus is not ready or rejects the expression.</exception>
    async Task<JsonElement> QueryAsync(string expression, CancellationToken cancellationToken)
    {
        using var response = await http.GetAsync(
            $"api/v1/query?query={Uri.EscapeDataString(expression)}",
            cancellationToken
        );
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        return response.IsSuccessStatusCode
            ? JsonElement.Parse(text).GetProperty("data").GetProperty("result")
            : throw new HttpRequestException($"{expression}: {text}");
    }

    static double Value(JsonElement sample) =>
        double.Parse(sample.GetProperty("value")[1].GetString()!, CultureInfo.InvariantCulture);

    /// <summary>Returns the configuration as JSON, which is valid YAML.</summary>
    static string Configuration(IEnumerable<object> scrapes) =>
        JsonSerializer.Serialize(
            new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["global"] = new
                {
                    scrape_interval = "1s",
                    scrape_timeout = "1s",
                    evaluation_interval = "1s",
                },
                ["rule_files"] = new[] { "rules.yaml" },
                ["scrape_configs"] = scrapes.ToArray(),
            }
        );

    static bool IsScraped(JsonElement pod) =>
        Annotation(pod, "scrape") == "true" && pod.GetProperty("status").GetProperty("phase").GetString() == "Running";

    static object ScrapeConfig(JsonElement pod)
    {
        var name = pod.GetProperty("metadata").GetProperty("name").GetString()!;
        var address = $"{pod.GetProperty("status").GetProperty("podIP").GetString()}:{Annotation(pod, "port")}";
        var job = Job(pod.GetProperty("metadata"));
        return new
        {
            job_name = name,
            honor_labels = true,
            metrics_path = Annotation(pod, "path") ?? "/metrics",
            static_configs = new[] { new { targets = new[] { address }, labels = new { job, pod = name } } },
        };
    }

    /// <summary>
    /// Returns the name of the scrape job. As with the chart's PodMonitor, all members of a cluster share one job.
    /// </summary>
    static string Job(JsonElement metadata)
    {
        var labels = metadata.GetProperty("labels");
        return labels.TryGetProperty("storecluster.io/cluster", out var cluster)
            ? $"etcd/{metadata.GetProperty("namespace").GetString()}/{cluster.GetString()}"
            : labels.GetProperty("app.kubernetes.io/name").GetString()!;
    }

    static string? Annotation(JsonElement pod, string name) =>
        pod.GetProperty("metadata").TryGetProperty("annotations", out var all)
        && all.TryGetProperty($"prometheus.io/{name}", out var value)
            ? value.GetString()
            : null;

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        http.Dispose();
        Directory.Delete(directory, recursive: true);
    }
}
