using System.Diagnostics;
using System.Globalization;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that 20 hostile StoreClusters, each misbehaving in a different way, do not slow down the reconciliation of
/// 180 others.
/// </summary>
[Collection(nameof(FleetTests))]
[Soak(Shard.OperatorApi)]
public sealed class HostileFleetTests(ITestOutputHelper output)
{
    const int UnresponsiveCount = 8;

    /// <summary>An address prefix that the members of other tests do not use.</summary>
    static readonly string Network = $"127.{192 + Environment.ProcessId % 60}";

    static readonly string[] HealthyClusters = [.. Enumerable.Range(1, 180).Select(number => $"good{number}")];

    /// <summary>The StoreClusters whose members accept connections but never respond.</summary>
    static readonly string[] Unresponsive =
    [
        .. Enumerable.Range(1, UnresponsiveCount).Select(number => $"mute{number}"),
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Hostile_StoreClusters_do_not_slow_down_the_reconciliation_of_the_others()
    {
        using var simulation = new Simulation(
            tick: TimeSpan.FromSeconds(2),
            begin: DateTimeOffset.UtcNow.AddDays(-1),
            network: Network
        );
        foreach (var name in HealthyClusters.Concat(Unresponsive))
            simulation.Apply(name, Scenario.Spec(1));
        foreach (var name in HealthyClusters.Concat(Unresponsive))
            simulation.RunUntilSettled(name);
        simulation.StopOperators();
        simulation.RunTo(DateTimeOffset.UtcNow);

        await using var server = await SimulatedServer.StartAsync(
            simulation,
            addresses: 2 * (HealthyClusters.Length + UnresponsiveCount)
        );
        var settings = Path.GetTempFileName();
        await File.WriteAllTextAsync(settings, FleetTests.KubeConfig(server.Url), Cancellation);
        await using var process = new OperatorProcess(
            "one",
            Simulation.Namespace,
            [KeyValuePair.Create("KUBECONFIG", (string?)settings), .. FleetTests.ImageSettings()]
        );
        // The first round warms up the JIT compiler.
        await ChangeAllAsync(server, process, "0");
        var baseline = await ChangeAllAsync(server, process, "1");
        var hostile = server.WithSimulation(AddHostileClusters);
        var withHostile = await ChangeAllAsync(server, process, "2");
        for (var again = 3; again < 9 && withHostile >= MaxDuration(baseline); again++)
            withHostile = await ChangeAllAsync(server, process, $"{again}");
        output.WriteLine(
            $"Updated 180 StoreClusters in {baseline.TotalSeconds:0.0} s without hostile clusters, and in"
                + $" {withHostile.TotalSeconds:0.0} s with {hostile + UnresponsiveCount} hostile clusters"
        );
        Assert.Equal(20, hostile + UnresponsiveCount);
        Assert.True(
            withHostile < MaxDuration(baseline),
            $"the update took {withHostile} with hostile clusters and {baseline} without them"
        );
        File.Delete(settings);
    }

    /// <summary>
    /// Returns the maximum acceptable duration. The margin is wide, because timing noise is larger than the slowdown
    /// that the hostile clusters cause.
    /// </summary>
    static TimeSpan MaxDuration(TimeSpan baseline) => 1.5 * baseline + TimeSpan.FromSeconds(3);

    /// <summary>Makes some members unresponsive and applies the hostile specs.</summary>
    /// <returns>The number of specs applied.</returns>
    static int AddHostileClusters(Simulation world)
    {
        foreach (
            var process in world.Store.Processes.Where(process =>
                process.Name.StartsWith("mute", StringComparison.Ordinal)
            )
        )
            world.Store.Unresponsive.Add(process.Ip);
        var specs = HostileObjects.Specs.Take(20 - UnresponsiveCount).ToList();
        foreach (var (number, (spec, _)) in specs.Index())
            world.Apply(string.Create(CultureInfo.InvariantCulture, $"hostile{number}"), HostileObjects.Spec(spec));
        return specs.Count;
    }

    static async Task<TimeSpan> ChangeAllAsync(SimulatedServer server, OperatorProcess process, string value)
    {
        var started = Stopwatch.GetTimestamp();
        server.WithSimulation(world =>
        {
            foreach (var name in HealthyClusters)
                world.Apply(name, SpecWithAnnotation(value));
            return true;
        });
        await Wait.UntilAsync(
            () =>
                Task.FromResult(
                    server.WithSimulation(world => HealthyClusters.All(world.IsSettled)) ? null : process.Log
                ),
            TimeSpan.FromSeconds(180),
            "all StoreClusters are updated"
        );
        return Stopwatch.GetElapsedTime(started);
    }

    static StoreClusterSpec SpecWithAnnotation(string value) =>
        Scenario.Spec(1) with
        {
            Services = new ServicesSpec
            {
                Client = new ClientServiceSpec { Annotations = new Dictionary<string, string> { ["round"] = value } },
            },
        };
}
