using System.Text.Json.Nodes;
using Store.Node.Loop;
using Store.Telemetry.Metrics;

namespace Store.Debugging;

/// <summary>
/// Writes the body of /debug/vars in the Go expvar format that etcd uses, reporting .NET statistics under Go's names.
/// </summary>
static class ExpvarWriter
{
    public static string Write(INode node) =>
        new JsonObject
        {
            ["cmdline"] = new JsonArray([.. RedactedArguments.All.Select(argument => (JsonNode)argument)]),
            ["file_descriptor_limit"] = (long)Math.Min(ProcessMetrics.FileLimit, long.MaxValue),
            ["memstats"] = Memory(GC.GetGCMemoryInfo(GCKind.Any)),
            ["raft.status"] = Consensus(node),
        }.ToJsonString(new() { WriteIndented = true }) + "\n";

    static JsonObject Memory(GCMemoryInfo heap) =>
        new()
        {
            ["Alloc"] = GC.GetTotalMemory(forceFullCollection: false),
            ["TotalAlloc"] = GC.GetTotalAllocatedBytes(),
            ["Sys"] = Environment.WorkingSet,
            ["HeapAlloc"] = heap.HeapSizeBytes,
            ["HeapSys"] = heap.TotalCommittedBytes,
            ["HeapIdle"] = heap.FragmentedBytes,
            ["PauseTotalNs"] = (long)GC.GetTotalPauseDuration().TotalNanoseconds,
            ["NumGC"] = GC.CollectionCount(0),
        };

    static JsonObject Consensus(INode node)
    {
        var status = node.Status;
        var progress = new JsonObject();
        foreach (var follower in status.Followers)
            progress[follower.Id.ToString()] = new JsonObject
            {
                ["match"] = follower.Match.Value,
                ["active"] = follower.Active,
                ["learner"] = follower.IsLearner,
            };
        return new()
        {
            ["id"] = status.Id.ToString(),
            ["term"] = status.Term.Value,
            ["commit"] = status.Commit.Value,
            ["applied"] = node.View.Applied.Value,
            ["lead"] = status.Leader.ToString(),
            ["raftState"] = "State" + status.Role,
            ["progress"] = progress,
        };
    }
}
