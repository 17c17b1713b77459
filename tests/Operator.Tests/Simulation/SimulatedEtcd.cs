using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Simulates the etcd clusters that are the source of a migration, and the pods that copy data from them.
/// </summary>
sealed class SimulatedEtcd
{
    readonly Dictionary<string, string> copies = new(StringComparer.Ordinal);

    /// <summary>The client URLs at which etcd is running.</summary>
    public HashSet<string> Running { get; } = new(StringComparer.Ordinal);

    /// <summary>The client URLs of the etcd clusters that no longer accept writes after a switchover.</summary>
    public HashSet<string> Frozen { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts a migration in the pod with the given IP address.</summary>
    /// <param name="from">The value of the migration's --from flag.</param>
    public void Begin(string ip, string from) => copies[ip] = from;

    public void End(string ip) => copies.Remove(ip);

    /// <summary>Attempts the switchover for the pod with the given IP address.</summary>
    /// <returns>Whether the switchover from etcd to the migrated copy has completed.</returns>
    public bool SwitchOver(string ip)
    {
        if (!Running.Contains(copies[ip]))
            return false;
        Frozen.Add(copies[ip]);
        End(ip);
        return true;
    }

    /// <summary>Returns the migration report of a pod, or <c>null</c> if the pod is not running a migration.</summary>
    public HttpResponseMessage? Respond(string ip)
    {
        if (!copies.TryGetValue(ip, out var from))
            return null;
        var report = Running.Contains(from)
            ? new JsonObject
            {
                ["stage"] = "Following",
                ["clusterId"] = "00000000000e7cd0",
                ["revision"] = 12,
                ["copiedRevision"] = 12,
                ["lagSeconds"] = 1,
            }
            : new JsonObject
            {
                ["stage"] = "Copying",
                ["reason"] = "Unreachable",
                ["message"] = "cannot connect to etcd: Connection refused",
            };
        return new HttpResponseMessage(HttpStatusCode.OK)
        {
            Content = new StringContent(report.ToJsonString(), Encoding.UTF8, "application/json"),
        };
    }
}
