using System.Diagnostics;
using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Disables parallel execution. The test process serves the requests to the simulated members, and the operator's
/// requests time out if that process is too busy.
/// </summary>
[CollectionDefinition(nameof(FleetTests), DisableParallelization = true)]
public sealed class FleetTestsDefinition;

/// <summary>Measures the writes and memory that the operator needs for many StoreClusters.</summary>
[Collection(nameof(FleetTests))]
[Soak(Shard.OperatorApi)]
public sealed class FleetTests(ITestOutputHelper output)
{
    const int Clusters = 200;
    static readonly TimeSpan IdleDuration = TimeSpan.FromMinutes(1);

    /// <summary>An address prefix that concurrent test runs on the same machine do not use.</summary>
    static readonly string Network = $"127.{64 + Environment.ProcessId % 128}";

    static readonly string[] Names = [.. Enumerable.Range(1, Clusters).Select(number => $"fleet{number}")];

    /// <summary>
    /// Runs the operator against simulated Kubernetes twice. The first run is in process and uses virtual time. The
    /// second run uses a separate operator process, real time and sockets.
    /// </summary>
    [Fact]
    public async Task An_idle_fleet_causes_no_writes_and_fits_the_memory_limit_of_the_chart()
    {
        using var simulation = new Simulation(
            tick: TimeSpan.FromSeconds(2),
            begin: DateTimeOffset.UtcNow.AddDays(-1),
            network: Network
        );
        foreach (var name in Names)
            simulation.Apply(name, Scenario.Spec(3));
        foreach (var name in Names)
            simulation.RunUntilSettled(name);

        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Empty(simulation.Writes.Writes.Skip(writes));
        output.WriteLine(
            $"{Clusters} StoreClusters: {writes} writes until all were ready, and none in the next ten minutes"
        );

        simulation.StopOperators();
        simulation.RunTo(DateTimeOffset.UtcNow);
        await using var server = await SimulatedServer.StartAsync(simulation, addresses: 4 * Clusters);
        await MeasureProcessAsync(server);
        simulation.AssertNoViolations();
    }

    /// <summary>
    /// Starts an operator process, makes it update every StoreCluster, and measures its memory usage until it is idle.
    /// </summary>
    async Task MeasureProcessAsync(SimulatedServer server)
    {
        var settings = Path.GetTempFileName();
        await File.WriteAllTextAsync(settings, KubeConfig(server.Url), Cancellation);
        await using var process = new OperatorProcess(
            "one",
            Simulation.Namespace,
            [KeyValuePair.Create("KUBECONFIG", (string?)settings), .. ImageSettings()]
        );
        foreach (var name in Names)
            server.WithSimulation(world => Annotate(world, name));
        await Wait.UntilAsync(
            () => Task.FromResult(server.WithSimulation(world => Names.All(world.IsSettled)) ? null : process.Log),
            TimeSpan.FromSeconds(180),
            "all StoreClusters are updated"
        );

        var (_, busy) = process.ReadMemory();
        await WaitUntilIdleAsync(server);
        var (resident, peak) = process.ReadMemory();
        output.WriteLine(
            $"Operator process with {server.WithSimulation(world => world.Store.Processes.Count())} members:"
                + $" {busy >> 20} MiB peak while updating all StoreClusters, {resident >> 20} MiB after"
                + $" {IdleDuration.TotalSeconds:0} s idle, {peak >> 20} MiB overall peak"
        );
        Assert.True(peak <= ChartMemoryLimit(), $"the operator process used {peak >> 20} MiB");
        File.Delete(settings);
    }

    /// <summary>Returns the bytes above which Kubernetes kills an operator that has the chart's defaults.</summary>
    static long ChartMemoryLimit()
    {
        var values = Yaml.Read<JsonObject>(File.ReadAllText(Repository.At("charts/store-operator/values.yaml")));
        return new ResourceQuantity((string)values["resources"]!["limits"]!["memory"]!).ToInt64();
    }

    /// <summary>
    /// Waits until no write has occurred for <see cref="IdleDuration"/>. If the machine stalls, members respond late
    /// and the status changes back and forth, but the writes must eventually stop.
    /// </summary>
    static async Task WaitUntilIdleAsync(SimulatedServer server)
    {
        var (started, since, before) = (
            Stopwatch.GetTimestamp(),
            Stopwatch.GetTimestamp(),
            server.WithSimulation(Writes).Count
        );
        while (Stopwatch.GetElapsedTime(since) < IdleDuration)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
            var writes = server.WithSimulation(Writes);
            if (writes.Count == before)
                continue;
            Assert.True(
                Stopwatch.GetElapsedTime(started) < 30 * IdleDuration,
                $"the operator keeps writing: {string.Join(", ", writes.Skip(before))}"
            );
            (since, before) = (Stopwatch.GetTimestamp(), writes.Count);
        }
    }

    static IReadOnlyList<string> Writes(Simulation world) =>
        [.. world.Writes.Writes.Where(write => !write.Contains("leases/", StringComparison.Ordinal))];

    static bool Annotate(Simulation world, string name)
    {
        world.Apply(
            name,
            Scenario.Spec(3) with
            {
                Services = new ServicesSpec
                {
                    Client = new ClientServiceSpec
                    {
                        Annotations = new Dictionary<string, string> { ["updated"] = "true" },
                    },
                },
            }
        );
        return true;
    }

    /// <summary>
    /// Returns the runtime environment variables that the operator's image sets with <c>ENV NAME=VALUE NAME=VALUE</c>.
    /// </summary>
    internal static IEnumerable<KeyValuePair<string, string?>> ImageSettings() =>
        File.ReadLines(Repository.At("Dockerfile.operator"))
            .Where(line => line.StartsWith("ENV ", StringComparison.Ordinal))
            .SelectMany(line => line.Split(' ').Skip(1))
            .Select(pair => pair.Split('='))
            .Select(pair => KeyValuePair.Create(pair[0], (string?)pair[1]));

    internal static string KubeConfig(Uri server) =>
        $$"""
            apiVersion: v1
            kind: Config
            current-context: simulated
            contexts: [{name: simulated, context: {cluster: simulated, user: test} }]
            clusters: [{name: simulated, cluster: {server: "{{server}}"} }]
            users: [{name: test, user: {token: none} }]
            """;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;
}
