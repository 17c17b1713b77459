using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;

namespace Operator.Tests;

/// <summary>
/// Simulates node-local volumes, including their PersistentVolume and Node objects. Until <see cref="Enable"/> is
/// called, volumes behave like network storage, and no PersistentVolume or Node objects exist.
/// </summary>
sealed class LocalVolumes(ObjectTable table)
{
    const string HostName = "kubernetes.io/hostname";
    bool used;

    public void Enable(IEnumerable<string> nodes)
    {
        used = true;
        foreach (var node in nodes)
            table.Create(
                "nodes",
                new JsonObject
                {
                    ["metadata"] = new JsonObject
                    {
                        ["name"] = node,
                        ["labels"] = new JsonObject { [HostName] = node },
                    },
                    ["status"] = new JsonObject { ["conditions"] = new JsonArray(Ready("True")) },
                }
            );
    }

    /// <summary>Sets the Ready condition of a node, as the node controller does.</summary>
    public void SetNodeReady(string node, bool ready)
    {
        if (table.Get("nodes", new ObjectKey("", node)) is not { } existing)
            return;
        var next = (JsonObject)existing.DeepClone();
        next["status"]!["conditions"] = new JsonArray(Ready(ready ? "True" : "Unknown"));
        table.Put("nodes", next);
    }

    public bool CanSchedule(JsonObject pod, string node) =>
        VolumeNodeOf(pod) is not { } volumeNode || volumeNode == node;

    /// <summary>Binds a PVC to a volume on the node of the first pod that uses it.</summary>
    public void Bind(JsonObject pod, string node)
    {
        if (!used || node.Length == 0 || Claim(pod) is not { } claim || claim["spec"]!["volumeName"] is not null)
            return;
        var name = $"pv-{(string)claim["metadata"]!["uid"]!}";
        table.Create(
            "persistentvolumes",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = name },
                ["spec"] = JsonNode.Parse(
                    $$$$"""
                    {"nodeAffinity":{"required":{"nodeSelectorTerms":[
                      {"matchExpressions":[{"key":"{{{{HostName}}}}","operator":"In","values":["{{{{node}}}}"]}]}
                    ]}}}
                    """
                ),
            }
        );
        var bound = (JsonObject)claim.DeepClone();
        bound["spec"]!["volumeName"] = name;
        bound["status"] = new JsonObject { ["phase"] = "Bound" };
        table.Put("persistentvolumeclaims", bound);
    }

    string? VolumeNodeOf(JsonObject pod) =>
        (string?)Claim(pod)?["spec"]!["volumeName"] is { } name
        && table.Get("persistentvolumes", new ObjectKey("", name)) is { } volume
            ? (string?)
                volume["spec"]!["nodeAffinity"]!["required"]!["nodeSelectorTerms"]![0]!["matchExpressions"]![0]![
                    "values"
                ]![0]
            : null;

    public JsonObject? Claim(JsonObject pod)
    {
        var key = ObjectTable.KeyOf(pod);
        return table.Get("persistentvolumeclaims", key with { Name = $"data-{key.Name}" });
    }

    JsonObject Ready(string status) =>
        new()
        {
            ["type"] = "Ready",
            ["status"] = status,
            ["lastTransitionTime"] = table.Now,
        };
}
