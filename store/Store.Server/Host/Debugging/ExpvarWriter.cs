using System.Text;
using System.Text.Json;

namespace Store.Server;

/// <summary>
/// The body of /debug/vars: Go's expvar as etcd fills it, with .NET's numbers under Go's names where they mean the
/// same.
/// </summary>
static class ExpvarWriter
{
    public static string Write(INode loop)
    {
        using var body = new MemoryStream();
        using (var json = new Utf8JsonWriter(body, new() { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteStartArray("cmdline");
            foreach (var argument in RedactedArguments.All)
                json.WriteStringValue(argument);
            json.WriteEndArray();
            json.WriteNumber("file_descriptor_limit", (long)Math.Min(ProcessMetrics.FileLimit, long.MaxValue));
            WriteMemory(json);
            WriteRaft(json, loop);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(body.ToArray()) + "\n";
    }

    static void WriteMemory(Utf8JsonWriter json)
    {
        var heap = GC.GetGCMemoryInfo(GCKind.Any);
        json.WriteStartObject("memstats");
        json.WriteNumber("Alloc", GC.GetTotalMemory(forceFullCollection: false));
        json.WriteNumber("TotalAlloc", GC.GetTotalAllocatedBytes());
        json.WriteNumber("Sys", Environment.WorkingSet);
        json.WriteNumber("HeapAlloc", heap.HeapSizeBytes);
        json.WriteNumber("HeapSys", heap.TotalCommittedBytes);
        json.WriteNumber("HeapIdle", heap.FragmentedBytes);
        json.WriteNumber("PauseTotalNs", (long)(GC.GetTotalPauseDuration().TotalMilliseconds * 1e6));
        json.WriteNumber("NumGC", GC.CollectionCount(0));
        json.WriteEndObject();
    }

    static void WriteRaft(Utf8JsonWriter json, INode loop)
    {
        var status = loop.Status;
        json.WriteStartObject("raft.status");
        json.WriteString("id", status.Id.ToString());
        json.WriteNumber("term", status.Term.Value);
        json.WriteNumber("commit", status.Commit.Value);
        json.WriteNumber("applied", loop.View.Applied.Value);
        json.WriteString("lead", status.Leader.ToString());
        json.WriteString("raftState", "State" + status.Role);
        json.WriteStartObject("progress");
        foreach (var follower in status.Followers)
        {
            json.WriteStartObject(follower.Id.ToString());
            json.WriteNumber("match", follower.Match.Value);
            json.WriteBoolean("active", follower.Active);
            json.WriteBoolean("learner", follower.IsLearner);
            json.WriteEndObject();
        }
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
