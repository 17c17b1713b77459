using System.Globalization;
using System.Text.Json.Nodes;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>Runs the pods that check the backups before a restore, and an image before an update.</summary>
sealed class SimulatedChecks(ObjectTable table, SimulatedStore store)
{
    const string Pods = "pods";

    /// <summary>The container state with which the check of an image ends, instead of its real result.</summary>
    public Dictionary<string, JsonObject> Faults { get; } = new(StringComparer.Ordinal);

    /// <summary>The images that have been checked.</summary>
    public List<string> Images { get; } = [];

    public void Run(JsonObject pod)
    {
        if (pod["metadata"]!["deletionTimestamp"] is not null)
            table.Remove(Pods, ObjectTable.KeyOf(pod));
        else if (pod["status"]?["containerStatuses"] is null)
        {
            var container = pod["spec"]!["containers"]![0]!;
            var name = (string)container["name"]!;
            var flags = SimulatedKubernetes.FlagsOf(pod, container);
            var mounts = container["volumeMounts"]?.AsArray().Select(mount => (string?)mount!["mountPath"]) ?? [];
            if (flags.TryGetValue("scratch-dir", out var scratch) && !mounts.Contains(scratch))
                throw new InvalidOperationException("The pod that checks the backups cannot measure their data.");
            var state =
                name == ContainerNames.Restore ? CheckBackups(flags) : CheckImage((string)container["image"]!, flags);
            var finished = (JsonObject)pod.DeepClone();
            finished["status"] = new JsonObject
            {
                ["phase"] = (int?)state["terminated"]?["exitCode"] switch
                {
                    null => "Pending",
                    0 => "Succeeded",
                    _ => "Failed",
                },
                ["containerStatuses"] = new JsonArray(new JsonObject { ["name"] = name, ["state"] = state }),
            };
            table.Put(Pods, finished);
        }
    }

    JsonObject CheckBackups(Dictionary<string, string> flags)
    {
        // The pod has no data volume, so a real restore would fail.
        if (!flags.ContainsKey("dry-run"))
            throw new InvalidOperationException("The pod that checks the backups lacks --dry-run.");
        var error = store.Backups.Check(flags["location"]);
        return PodState.Terminated(error.Length == 0 ? 0 : 1, error);
    }

    JsonObject CheckImage(string image, Dictionary<string, string> flags)
    {
        Images.Add(image);
        if (Faults.TryGetValue(image, out var fault))
            return (JsonObject)fault.DeepClone();
        var exit = SimulatedUpgrades.Check(image, uint.Parse(flags["feature-level"], CultureInfo.InvariantCulture));
        return PodState.Terminated(exit?.Code ?? 0, exit?.Message);
    }
}
