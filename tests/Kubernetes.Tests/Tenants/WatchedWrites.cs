using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>A workload that detects any interruption of an API server. Nothing is retried.</summary>
static class WatchedWrites
{
    const string Namespace = "steady",
        ConfigMaps = $"namespaces/{Namespace}/configmaps";

    static readonly TimeSpan EventTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Creates ConfigMaps until <paramref name="stop"/> completes. Each one must be the next event of a single watch,
    /// and must appear in a consistent list.
    /// </summary>
    /// <returns>The running workload, whose result is the number of writes and the duration of the slowest.</returns>
    public static async Task<Task<(int Writes, TimeSpan Slowest)>> StartAsync(HostedApiServer server, Task stop)
    {
        await server.CreateNamespaceAsync(Namespace);
        return RunAsync(server, await server.WatchAsync(ConfigMaps), stop);
    }

    static async Task<(int Writes, TimeSpan Slowest)> RunAsync(HostedApiServer server, StreamReader events, Task stop)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var watch = events;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        var (writes, slowest) = (0, TimeSpan.Zero);
        for (var isLast = false; !isLast; await pace.WaitForNextTickAsync(cancellation))
        {
            isLast = stop.IsCompleted;
            var (name, elapsed) = ($"write-{++writes}", Stopwatch.StartNew());
            await server.CreateConfigMapAsync(Namespace, name);
            var line = await watch.ReadLineAsync(cancellation).AsTask().WaitAsync(EventTimeout, cancellation);
            Assert.NotNull(line);
            var change = JsonElement.Parse(line);
            Assert.True(change.GetProperty("type").GetString() == "ADDED", line);
            Assert.Equal(name, change.GetProperty("object").GetProperty("metadata").GetProperty("name").GetString());
            Assert.Equal(writes, (await server.ListAsync(ConfigMaps)).Count);
            slowest = elapsed.Elapsed > slowest ? elapsed.Elapsed : slowest;
        }

        return (writes, slowest);
    }
}
