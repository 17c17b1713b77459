using System.Diagnostics;
using Store.Simulation;

// Runs the cluster simulation for a range of seeds and reports violated guarantees.
//   --seed N       The first seed (default 1).
//   --count N      The number of seeds (default 1).
//   --members N    The initial number of members (default 3).
//   --tenants      Runs with tenants.
//   --slices       Runs with commands that are applied in slices.
//   --catch-up     Lets followers catch up from the leader's disk.
//   --pair P       Runs two clusters, with the scenario Switchover, Failover or Move.
//   --bug B        A bug to inject, to verify that the checks detect it.
//   --faults F     The faults to inject, such as Network, Partition, Crash, Pause, Clock, SlowDisk or Membership.
var seed = GetIntOption("--seed", 1);
var count = GetIntOption("--count", 1);
var members = GetIntOption("--members", 3);
var faults = GetOption("--faults") is { } wanted ? Enum.Parse<Fault>(wanted) : Fault.All;
var bug = GetOption("--bug") is { } name ? Enum.Parse<Bug>(name) : Bug.None;
var pair = GetOption("--pair") is { } scenario ? Enum.Parse<PairScenario>(scenario) : PairScenario.None;

var watch = Stopwatch.StartNew();
var failures = 0;
Parallel.For(seed, seed + count, current =>
{
    try
    {
        var report = World.Run(
            new()
            {
                Seed = current,
                Members = members,
                Tenants = args.Contains("--tenants"),
                Slices = args.Contains("--slices"),
                CatchUp = args.Contains("--catch-up"),
                Pair = pair,
                Faults = faults,
                Bug = bug,
            }
        );
        if (count == 1)
            Console.WriteLine(report);
    }
    catch (SimulationFailureException failure)
    {
        if (Interlocked.Increment(ref failures) <= 5)
            Console.WriteLine(count == 1 ? failure.ToString() : failure.Message);
    }
});
Console.WriteLine($"Ran {count} seeds starting at {seed}: {failures} failed, {watch.Elapsed.TotalSeconds:0.0} s");
return failures == 0 ? 0 : 1;

int GetIntOption(string option, int defaultValue) => GetOption(option) is { } text ? int.Parse(text) : defaultValue;

string? GetOption(string option)
{
    var at = Array.IndexOf(args, option);
    return at >= 0 && at + 1 < args.Length ? args[at + 1] : null;
}
