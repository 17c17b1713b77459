using System.Collections.Concurrent;
using System.Diagnostics;
using Testing;
using Testing.Running;

// Runs the suites of tier 2 or of a shard, which must have been built. `dotnet test` cannot replace this program,
// because it neither orders the suites nor notices a test without a result.
//   TestRunner 2|SHARD [OPTION...]   The options, such as --filter-class '*.LeaseTests', are passed to every suite.
//   TestRunner shards                Lists the shards.
if (args is ["shards"])
{
    Console.WriteLine(string.Join('\n', Selection.Shards));
    return 0;
}
var selection = Selection.Shards.Prepend(new(2)).FirstOrDefault(each => each.ToString() == args.FirstOrDefault());
if (selection is null)
{
    await Console.Error.WriteLineAsync($"Specify 2 or one of these shards: {string.Join(", ", Selection.Shards)}");
    return 2;
}

// Pods take the CPU from other processes, so the suites that hardly depend on real time run next to Kubernetes. The
// others follow, the longest first, so that both lanes finish at about the same time.
string[] order =
[
    "Kubernetes",
    "Store.Simulation",
    "Store.State",
    "Store.Raft",
    "Architecture",
    "Operator",
    "EndToEnd",
    "Store.Server",
    "Store.Backup",
    "Chaos",
];
var suites = new ConcurrentQueue<string>(
    order
        .Select(name => $"{name}.Tests")
        .Union(Directory.GetDirectories(Repository.At("tests"), "*.Tests").Select(path => Path.GetFileName(path)))
);
var (options, results, elapsed) = (args[1..], new ConcurrentQueue<SuiteResult>(), Stopwatch.StartNew());
var reports = Directory.CreateDirectory(Repository.At($"out/test/{selection}")).FullName;

// All suites use the same seeds, also in a run that passes midnight.
if (selection.Shard is not null)
    Environment.SetEnvironmentVariable(Seeds.DateVariable, Seeds.SoakDate.ToString("O"));

// Shards measure latency and memory, so they have the machine to themselves.
await Task.WhenAll(Enumerable.Range(0, selection.Shard is null ? 2 : 1).Select(_ => RunLaneAsync()));
var summary = new RunSummary([.. results]);
Console.WriteLine(summary);
return summary.HasPassed ? 0 : 1;

async Task RunLaneAsync()
{
    while (suites.TryDequeue(out var name))
    {
        var result = await new Suite(Repository.Built($"tests/{name}", name), selection, reports).RunAsync(options);
        results.Enqueue(result);
        if (result.Tests.Count + result.Problems.Count > 0)
            Console.WriteLine($"{result}, done at {elapsed.Elapsed.TotalSeconds:F0} s");
    }
}
