using System.Diagnostics;
using System.Globalization;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Alone, because the operator's process does not wait long for members that the test is too busy to
/// play.</summary>
[CollectionDefinition(nameof(FleetTests), DisableParallelization = true)]
public sealed class Alone;

/// <summary>What many StoreClusters cost.</summary>
[Collection(nameof(FleetTests))]
[Trait("Length", "Long")]
public sealed class FleetTests(ITestOutputHelper output)
{
    static readonly int Clusters = Number("FLEET", 40);
    static readonly TimeSpan Rest = TimeSpan.FromSeconds(Number("FLEET_REST_SECONDS", 10));

    /// <summary>What reading a kubeconfig takes for good: its reader first describes every type of Kubernetes. In a pod
    /// nobody reads one.</summary>
    const long KubeConfigBytes = 13 << 20;

    /// <summary>The limit for the peak of physical memory. 200 StoreClusters with 600 mTLS connections and 2,000
    /// Secrets (`make soak`) take 257 MiB of these 275; the rest is a margin for a busy machine.</summary>
    static readonly long MemoryLimit = KubeConfigBytes + (195L << 20) + Clusters * (80L << 20) / 200;

    /// <summary>Addresses that the members of no other run on this machine have.</summary>
    static readonly string Network = $"127.{64 + Environment.ProcessId % 128}";

    static readonly string[] Names = [.. Enumerable.Range(1, Clusters).Select(number => $"fleet{number}")];

    /// <summary>In a simulated Kubernetes: first as the operator's code on virtual time, then as its process, by the
    /// clock and over sockets.</summary>
    [Fact]
    public async Task A_fleet_at_rest_costs_no_write_and_bounded_memory()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "reads a process's memory from /proc");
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
        output.WriteLine($"{Clusters} StoreClusters: {writes} writes until all were ready, none in ten minutes after");

        simulation.EndOperators();
        simulation.RunTo(DateTimeOffset.UtcNow);
        await using var server = await SimulatedServer.StartAsync(simulation, addresses: 4 * Clusters);
        await MeasureProcessAsync(server);
        simulation.RequireNoHarm();
    }

    /// <summary>It takes over, changes something of each, and rests.</summary>
    async Task MeasureProcessAsync(SimulatedServer server)
    {
        var settings = Path.GetTempFileName();
        await File.WriteAllTextAsync(settings, KubeConfig(server.Url), Stop);
        await using var process = new OperatorProcess(
            "one",
            Simulation.Namespace,
            [KeyValuePair.Create("KUBECONFIG", (string?)settings), .. ImageSettings()]
        );
        foreach (var name in Names)
            server.Look(world => Annotate(world, name));
        await ControlPlane.UntilAsync(
            "all are changed",
            () => Task.FromResult(server.Look(world => Names.All(world.IsSettled)) ? null : process.Log),
            seconds: 180
        );

        var (_, busy) = process.ReadMemory();
        await RestsAsync(server);
        var (resident, peak) = process.ReadMemory();
        output.WriteLine(
            $"The operator's process beside {server.Look(world => world.Store.Processes.Count())} members:"
                + $" {busy >> 20} MiB at most until each StoreCluster was changed, {resident >> 20} MiB after"
                + $" {Rest.TotalSeconds:0} s of rest, {peak >> 20} MiB at most"
        );
        Assert.True(peak <= MemoryLimit, $"a process of the operator took {peak >> 20} MiB");
        File.Delete(settings);
    }

    /// <summary>Until nothing was written for so long. Where the machine stalls, members answer late, which a status
    /// tells and takes back: there is a last write all the same.</summary>
    static async Task RestsAsync(SimulatedServer server)
    {
        var (begun, since, before) = (Stopwatch.GetTimestamp(), Stopwatch.GetTimestamp(), server.Look(Writes).Count);
        while (Stopwatch.GetElapsedTime(since) < Rest)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), Stop);
            var writes = server.Look(Writes);
            if (writes.Count == before)
                continue;
            Assert.True(
                Stopwatch.GetElapsedTime(begun) < 30 * Rest,
                $"it goes on writing: {string.Join(", ", writes.Skip(before))}"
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
                        Annotations = new Dictionary<string, string> { ["asked"] = "of all" },
                    },
                },
            }
        );
        return true;
    }

    /// <summary>What the image of the operator sets for the runtime, from its "ENV NAME=VALUE NAME=VALUE".</summary>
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
            contexts: [{name: simulated, context: {cluster: simulated, user: nobody} }]
            clusters: [{name: simulated, cluster: {server: "{{server}}"} }]
            users: [{name: nobody, user: {token: none} }]
            """;

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    static int Number(string variable, int otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;
}
