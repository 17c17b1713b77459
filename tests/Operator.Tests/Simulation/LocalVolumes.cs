using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;

namespace Operator.Tests;

/// <summary>Volumes that are disks of nodes, with the PersistentVolumes and Nodes that tell of it. Without
/// <see cref="Use"/> volumes are on the network, and there are none.</summary>
sealed class LocalVolumes(ObjectTable table)
{
    const string HostName = "kubernetes.io/hostname";
    bool used;

    public void Use(IEnumerable<string> nodes)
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

    /// <summary>What the node's controller says of its kubelet.</summary>
    public void Tell(string node, bool ready)
    {
        if (table.Get("nodes", new ObjectKey("", node)) is not { } there)
            return;
        var next = (JsonObject)there.DeepClone();
        next["status"]!["conditions"] = new JsonArray(Ready(ready ? "True" : "Unknown"));
        table.Put("nodes", next);
    }

    public bool Allow(JsonObject pod, string node) => HomeOf(pod) is not { } home || home == node;

    /// <summary>The first pod that a claim is for settles where its volume is.</summary>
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

    string? HomeOf(JsonObject pod) =>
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
