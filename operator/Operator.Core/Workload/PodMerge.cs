using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Workload;

/// <summary>Merges spec.podTemplate.spec over the operator's pod, with the semantics of a strategic merge patch:
/// objects merge by field, the lists below merge by key, and all other values are replaced.</summary>
static class PodMerge
{
    static readonly Dictionary<string, string> MergeKeys = new(StringComparer.Ordinal)
    {
        ["containers"] = "name",
        ["initContainers"] = "name",
        ["volumes"] = "name",
        ["env"] = "name",
        ["volumeMounts"] = "mountPath",
        ["ports"] = "containerPort",
        ["topologySpreadConstraints"] = "topologyKey",
    };

    /// <summary>Fields whose value, or whose entries, would be invalid or mean something else as a mixture.</summary>
    static readonly string[] Atomic = ["volumes", "env", "volumeMounts", "labelSelector"];

    /// <summary>Unlike in a strategic merge patch, affinity terms are added: spec.spread must stay in effect.</summary>
    static readonly string[] Appended =
    [
        "requiredDuringSchedulingIgnoredDuringExecution",
        "preferredDuringSchedulingIgnoredDuringExecution",
    ];

    /// <summary>A probe has exactly one of these.</summary>
    static readonly string[] Handlers = ["exec", "grpc", "httpGet", "tcpSocket"];

    /// <summary>Changes neither argument.</summary>
    public static V1PodSpec Of(V1PodSpec own, V1PodSpec? template)
    {
        if (template is null)
            return own;
        var pod = Merge("spec", Json(own), Json(template)).Deserialize<V1PodSpec>(GuardedJson.Options)!;
        // The restricted Pod Security Standard requires these of every container; they have no pod-level field.
        if (pod.SecurityContext.RunAsNonRoot == true)
            foreach (var container in pod.Containers.Concat(pod.InitContainers ?? []))
                container.SecurityContext ??= new V1SecurityContext
                {
                    AllowPrivilegeEscalation = false,
                    Capabilities = new V1Capabilities { Drop = ["ALL"] },
                };
        return pod;
    }

    /// <summary>Removes entries for containers that this pod does not run, such as restore after bootstrap.</summary>
    public static void RemoveUnused(V1PodSpec pod)
    {
        pod.Containers = [.. pod.Containers.Where(container => container.Image is not null)];
        var init = pod.InitContainers?.Where(container => container.Image is not null).ToList();
        pod.InitContainers = init is { Count: > 0 } ? init : null;
    }

    static JsonNode Json(V1PodSpec pod) => JsonNode.Parse(KubernetesJson.Serialize(pod))!;

    static JsonNode? Merge(string field, JsonNode? own, JsonNode? patch) =>
        (own, patch) switch
        {
            (JsonObject ours, JsonObject theirs) when !Atomic.Contains(field) => MergeFields(ours, theirs),
            (JsonArray ours, JsonArray theirs) when MergeKeys.ContainsKey(field) => MergeEntries(field, ours, theirs),
            (JsonArray ours, JsonArray theirs) when Appended.Contains(field) => List(ours.Concat(theirs)),
            (_, JsonArray { Count: 0 }) => null,
            _ => patch?.DeepClone(),
        };

    static JsonObject MergeFields(JsonObject own, JsonObject patch)
    {
        var merged = own.DeepClone().AsObject();
        if (Handlers.Any(patch.ContainsKey))
            foreach (var handler in Handlers.Where(handler => !patch.ContainsKey(handler)))
                merged.Remove(handler);
        foreach (var (field, value) in patch)
            merged[field] = Merge(field, own[field], value);
        return merged;
    }

    /// <summary>The operator's entries come first. Init containers run in order, so there the template decides the
    /// position of those that it names: a proxy can start before restore.</summary>
    static JsonArray MergeEntries(string field, JsonArray own, JsonArray patch)
    {
        var key = MergeKeys[field];
        JsonNode? Find(JsonArray list, JsonNode? entry) =>
            list.FirstOrDefault(other => JsonNode.DeepEquals(other![key], entry![key]));
        return List(
            field == "initContainers"
                ? own.Where(entry => Find(patch, entry) is null)
                    .Concat(patch.Select(entry => Merge(field, Find(own, entry), entry)))
                : own.Select(entry => Find(patch, entry) is { } change ? Merge(field, entry, change) : entry)
                    .Concat(patch.Where(entry => Find(own, entry) is null || Find(patch, entry) != entry))
        );
    }

    static JsonArray List(IEnumerable<JsonNode?> entries) => [.. entries.Select(entry => entry?.DeepClone())];
}
