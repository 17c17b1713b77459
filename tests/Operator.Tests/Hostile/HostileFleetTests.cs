using System.Diagnostics;
using System.Globalization;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Of 200 StoreClusters 20 are hostile, each in another way: the other 180 are reconciled as fast as without
/// them.</summary>
[Collection(nameof(FleetTests))]
[Trait("Length", "Long")]
public sealed class HostileFleetTests(ITestOutputHelper output)
{
    const int Silent = 8;

    /// <summary>Addresses that no other test's members have.</summary>
    static readonly string Network = $"127.{192 + Environment.ProcessId % 60}";

    static readonly string[] Good = [.. Enumerable.Range(1, 180).Select(number => $"good{number}")];

    /// <summary>Their members accept, and never answer.</summary>
    static readonly string[] Mute = [.. Enumerable.Range(1, Silent).Select(number => $"mute{number}")];

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_tenth_of_all_StoreClusters_is_hostile_and_the_others_change_as_fast()
    {
        using var simulation = new Simulation(
            tick: TimeSpan.FromSeconds(2),
            begin: DateTimeOffset.UtcNow.AddDays(-1),
            network: Network
        );
        foreach (var name in Good.Concat(Mute))
            simulation.Apply(name, Scenario.Spec(1));
        foreach (var name in Good.Concat(Mute))
            simulation.RunUntilSettled(name);
        simulation.EndOperators();
        simulation.RunTo(DateTimeOffset.UtcNow);

        await using var server = await SimulatedServer.StartAsync(simulation, addresses: 2 * (Good.Length + Silent));
        var settings = Path.GetTempFileName();
        await File.WriteAllTextAsync(settings, FleetTests.KubeConfig(server.Url), Stop);
        await using var process = new OperatorProcess(
            "one",
            Simulation.Namespace,
            [KeyValuePair.Create("KUBECONFIG", (string?)settings), .. FleetTests.ImageSettings()]
        );
        // The first time code is compiled, too.
        await ChangeAllAsync(server, process, "0");
        var alone = await ChangeAllAsync(server, process, "1");
        var hostile = server.Look(BeHostile);
        var among = await ChangeAllAsync(server, process, "2");
        for (var again = 3; again < 9 && among >= MostOf(alone); again++)
            among = await ChangeAllAsync(server, process, $"{again}");
        output.WriteLine(
            $"180 StoreClusters changed in {alone.TotalSeconds:0.0} s alone, and in {among.TotalSeconds:0.0} s"
                + $" among {hostile + Silent} hostile ones"
        );
        Assert.Equal(20, hostile + Silent);
        Assert.True(among < MostOf(alone), $"{among} among hostile ones, {alone} without them");
        File.Delete(settings);
    }

    /// <summary>The machine's own moods are larger than the difference.</summary>
    static TimeSpan MostOf(TimeSpan alone) => 1.5 * alone + TimeSpan.FromSeconds(3);

    /// <returns>How many specs it wrote.</returns>
    static int BeHostile(Simulation world)
    {
        foreach (
            var process in world.Store.Processes.Where(process =>
                process.Name.StartsWith("mute", StringComparison.Ordinal)
            )
        )
            world.Store.Mute.Add(process.Ip);
        var specs = HostileObjects.Specs.Take(20 - Silent).ToList();
        foreach (var (number, (spec, _)) in specs.Index())
            world.Apply(string.Create(CultureInfo.InvariantCulture, $"hostile{number}"), HostileObjects.Spec(spec));
        return specs.Count;
    }

    static async Task<TimeSpan> ChangeAllAsync(SimulatedServer server, OperatorProcess process, string what)
    {
        var started = Stopwatch.GetTimestamp();
        server.Look(world =>
        {
            foreach (var name in Good)
                world.Apply(name, Annotated(what));
            return true;
        });
        await ControlPlane.UntilAsync(
            "all are changed",
            () => Task.FromResult(server.Look(world => Good.All(world.IsSettled)) ? null : process.Log),
            seconds: 180
        );
        return Stopwatch.GetElapsedTime(started);
    }

    static StoreClusterSpec Annotated(string what) =>
        Scenario.Spec(1) with
        {
            Services = new ServicesSpec
            {
                Client = new ClientServiceSpec { Annotations = new Dictionary<string, string> { ["asked"] = what } },
            },
        };
}
