using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Kubernetes.Tests;

/// <summary>
/// Replaces the installed operator with a local process that is killed after each of its writes, and started again. The
/// process reaches the API server through a relay, which determines when it is killed.
/// </summary>
/// <remarks>
/// After a write to Kubernetes, the process is killed before it gets the response. After a write to the store, it is
/// killed before its next request to Kubernetes is forwarded.
/// </remarks>
sealed class CrashingOperator : IAsyncDisposable
{
    const string Deployment = "deployment/store-operator",
        Namespace = "store-system";

    readonly CancellationTokenSource stop = new();
    readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    readonly List<string> writes = [];
    readonly int upstream = Ports.Allocate();
    readonly JsonElement installed;
    readonly Task running;

    CrashingOperator(JsonElement installed)
    {
        this.installed = installed;
        running = Task.Run(RunAsync);
    }

    /// <summary>The writes after which the operator was killed.</summary>
    public IReadOnlyList<string> Writes
    {
        get
        {
            lock (writes)
                return [.. writes];
        }
    }

    public static async Task<CrashingOperator> StartAsync()
    {
        var installed = (await Kubectl.GetAsync(Deployment, "-n", Namespace)).GetProperty("spec");
        await Kubectl.RunAsync("scale", Deployment, "-n", Namespace, "--replicas=0");
        await Kubectl.RunAsync("wait", "pods", "--all", "-n", Namespace, "--for=delete", "--timeout=100s");
        return new(installed);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Kubectl.RunAsync("scale", Deployment, "-n", Namespace, $"--replicas={installed.GetProperty("replicas")}");
        await running;
        stop.Dispose();
        http.Dispose();
    }

    async Task RunAsync()
    {
        using var proxy = Process.Start(
            new ProcessStartInfo("kubectl", ["proxy", $"--port={upstream}"]) { RedirectStandardOutput = true }
        )!;
        using var directory = new CertificateDirectory();
        try
        {
            await proxy.StandardOutput.ReadLineAsync();
            while (!stop.IsCancellationRequested)
                await RunProcessAsync(directory);
        }
        finally
        {
            proxy.Kill();
        }
    }

    async Task RunProcessAsync(CertificateDirectory directory)
    {
        using var relay = new TcpListener(IPAddress.Loopback, 0);
        relay.Start();
        var metrics = Ports.Allocate();
        using var process = Start(directory.Write("kubeconfig", KubeConfig($"http://{relay.LocalEndpoint}")), metrics);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
        var serving = ServeAsync(relay, new(process, new($"http://127.0.0.1:{metrics}/metrics")), ended.Token);
        await process.WaitForExitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        process.Kill();
        await process.WaitForExitAsync();
        await ended.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    sealed record Victim(Process Process, Uri Metrics);

    async Task ServeAsync(TcpListener relay, Victim victim, CancellationToken ended)
    {
        while (true)
            _ = RelayAsync(await relay.AcceptTcpClientAsync(ended), victim, ended);
    }

    async Task RelayAsync(TcpClient client, Victim victim, CancellationToken ended)
    {
        using var accepted = client;
        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, upstream, ended);
        string? write = null;
        await Task.WhenAny(CopyAsync(client, server, async text =>
            {
                var request = text.Split('\r')[0].Split(' ', '?');
                if (
                    request is not [var method, var path, ..]
                    || !path.StartsWith("/api", StringComparison.Ordinal)
                    || IsHousekeeping(path)
                )
                    return null;
                write = method == "GET" ? null : $"{method} {path}";
                return await ExecutedStepAsync(victim);
            }), CopyAsync(server, client, _ => Task.FromResult(write)));

        // Forwards data until the inspection returns a write at which to kill the process.
        async Task CopyAsync(TcpClient from, TcpClient to, Func<string, Task<string?>> inspect)
        {
            var buffer = new byte[64 << 10];
            while (await from.GetStream().ReadAsync(buffer, ended) is > 0 and var count)
            {
                if (await inspect(Encoding.Latin1.GetString(buffer, 0, count)) is { } cause)
                {
                    victim.Process.Kill();
                    lock (writes)
                        writes.Add(cause);
                    return;
                }

                await to.GetStream().WriteAsync(buffer.AsMemory(0, count), ended);
            }
        }
    }

    /// <summary>Leases and events are written in the background, and are no part of an operation.</summary>
    static bool IsHousekeeping(string path) => path.Split('/').Any(segment => segment is "leases" or "events");

    async Task<string?> ExecutedStepAsync(Victim victim)
    {
        // The exporter repeats its last response for 300 ms, which would hide a step that was faster.
        await Task.Delay(350);
        try
        {
            return (await http.GetStringAsync(victim.Metrics))
                .Split('\n')
                .Where(line => line.StartsWith("storeoperator_steps_total{", StringComparison.Ordinal))
                .Select(line => line.Split("step=\"")[1].Split('"')[0])
                .FirstOrDefault();
        }
        catch (HttpRequestException)
        {
            // The process lists objects before it serves metrics.
            return null;
        }
    }

    /// <summary>Every process has the same identity, so it takes over the Lease at once.</summary>
    Process Start(string kubeConfig, int metrics)
    {
        var container = installed.GetProperty("template").GetProperty("spec").GetProperty("containers")[0];
        var directory = Environment.GetEnvironmentVariable("OPERATOR_DIR") ?? "out/operator";
        string[] arguments =
        [
            Path.Combine(Repository.Root, directory, "store-operator.dll"),
            .. container
                .GetProperty("args")
                .EnumerateArray()
                .Select(flag => flag.GetString()!)
                .Where(flag => !flag.StartsWith("--workers=", StringComparison.Ordinal)),
            // A concurrent write for another cluster would kill the process before a step has been counted.
            "--workers=1",
            $"--metrics-port={metrics}",
            $"--health-port={Ports.Allocate()}",
        ];
        return Process.Start(
            new ProcessStartInfo("dotnet", arguments)
            {
                Environment =
                {
                    ["KUBECONFIG"] = kubeConfig,
                    ["POD_NAME"] = "local",
                    ["POD_NAMESPACE"] = Namespace,
                },
            }
        )!;
    }

    static string KubeConfig(string server) =>
        $$"""
            apiVersion: v1
            kind: Config
            current-context: relay
            clusters: [{name: relay, cluster: {server: "{{server}}"} }]
            contexts: [{name: relay, context: {cluster: relay} }]
            """;
}
