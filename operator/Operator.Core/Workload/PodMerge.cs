using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>
/// Merges spec.podTemplate.spec into the operator's pod with the semantics of a strategic merge patch. Objects are
/// merged field by field, the lists in <see cref="MergeKeys"/> are merged by key, and all other values are replaced.
/// </summary>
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

    /// <summary>
    /// The fields whose value or entries are replaced as a whole, because a merged result would be invalid or have a
    /// different meaning.
    /// </summary>
    static readonly string[] Atomic = ["volumes", "env", "volumeMounts", "labelSelector"];

    /// <summary>
    /// The lists that are concatenated. Unlike in a strategic merge patch, affinity terms are appended so that
    /// spec.spread stays in effect.
    /// </summary>
    static readonly string[] Appended =
    [
        "requiredDuringSchedulingIgnoredDuringExecution",
        "preferredDuringSchedulingIgnoredDuringExecution",
    ];

    /// <summary>The probe handler fields. A probe has exactly one handler.</summary>
    static readonly string[] Handlers = ["exec", "grpc", "httpGet", "tcpSocket"];

    /// <summary>Returns the merged pod spec without modifying either argument.</summary>
    public static V1PodSpec Apply(V1PodSpec own, V1PodSpec? template)
    {
        if (template is null)
            return own;
        var pod = Merge("spec", Json(own), Json(template)).Deserialize<V1PodSpec>(GuardedJson.Options)!;
        // The restricted Pod Security Standard requires these settings on every container, and they have no pod-level
        // equivalent.
        if (pod.SecurityContext.RunAsNonRoot == true)
            foreach (var container in pod.Containers.Concat(pod.InitContainers ?? []))
                container.SecurityContext ??= new V1SecurityContext
                {
                    AllowPrivilegeEscalation = false,
                    Capabilities = new V1Capabilities { Drop = ["ALL"] },
                };
        return pod;
    }

    /// <summary>
    /// Removes entries for containers that this pod does not run, such as the restore container after the bootstrap.
    /// Their volumes are removed too, because an unavailable volume would keep the member from starting.
    /// </summary>
    public static void RemoveUnused(V1PodSpec pod)
    {
        var isRun = pod.Containers.Concat(pod.InitContainers ?? []).ToLookup(container => container.Image is not null);
        var unused = PodVolumes
            .MountedBy(isRun[false])
            .Append(AgentPlacement.ScratchVolume)
            .Except(PodVolumes.MountedBy(isRun[true]), StringComparer.Ordinal);
        pod.Volumes = [.. pod.Volumes.ExceptBy(unused, volume => volume.Name, StringComparer.Ordinal)];
        pod.Containers = [.. pod.Containers.Where(container => container.Image is not null)];
        var init = pod.InitContainers?.Where(container => container.Image is not null).ToList();
        pod.InitContainers = init is { Count: > 0 } ? init : null;
    }

    static JsonNode Json(V1PodSpec pod) => JsonNode.Parse(KubernetesJson.Serialize(pod))!;

    static JsonNode? Merge(string field, JsonNode? own, JsonNode? patch) =>
        (own, patch) switch
        {
            (JsonObject baseValue, JsonObject overrideValue) when !Atomic.Contains(field) => MergeFields(
                baseValue,
                overrideValue
            ),
            (JsonArray baseValue, JsonArray overrideValue) when MergeKeys.ContainsKey(field) => MergeEntries(
                field,
                baseValue,
                overrideValue
            ),
            (JsonArray baseValue, JsonArray overrideValue) when Appended.Contains(field) => List(
                baseValue.Concat(overrideValue)
            ),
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

    /// <summary>
    /// Merges two lists by key, with the operator's entries first. Init containers are an exception, because they run
    /// in order. The user's template determines the position of every init container that it lists, which allows a
    /// proxy to start before the restore container.
    /// </summary>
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
