using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Detects and reverts changes to the managed content of a child object. The managed content is the entire spec, the
/// owner reference, and the labels and annotations that the operator sets.
/// </summary>
/// <remarks>
/// A live object never equals the rendered object, because of API defaulting and mutating webhooks. Each write
/// therefore replaces all managed content. A checksum of the API server's response is then recorded on the object. Any
/// later difference is drift, whether a field was changed, removed or added. Detecting drift requires no API request.
/// Server-side apply is not sufficient, because it preserves fields that other clients add, such as a second selector
/// key.
/// </remarks>
public static class Drift
{
    /// <summary>The fields of a Service that Kubernetes or a load balancer controller assigns.</summary>
    static readonly string[] ServerAssignedFields =
    [
        "clusterIP",
        "clusterIPs",
        "ipFamilies",
        "healthCheckNodePort",
        "loadBalancerClass",
        "loadBalancerIP",
    ];

    public static bool HasDrifted(IKubernetesObject<V1ObjectMeta> live) =>
        live.GetAnnotation(Annotations.Checksum) != Checksum(live);

    public static string Checksum(IKubernetesObject<V1ObjectMeta> item)
    {
        var content = Content(item, KeysOf(item));
        // Adoption by a recreated StoreCluster is not drift.
        foreach (var owner in content["metadata"]!["ownerReferences"]!.AsArray())
            owner!.AsObject().Remove("uid");
        return Fingerprint.Of(content.ToJsonString());
    }

    /// <summary>
    /// Returns the JSON merge patch that makes the managed content of the live object match the desired object.
    /// </summary>
    public static JsonObject Patch(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> desired)
    {
        HashSet<string> keys = [.. KeysOf(live), .. KeysOf(desired)];
        var from = Content(live, keys);
        var to = Content(desired, keys);
        foreach (var field in ServerAssignedFields.Where(field => to["spec"]?[field] is null))
            from["spec"]?.AsObject().Remove(field);
        return Difference(from, to);
    }

    /// <summary>Returns the paths of the managed fields that differ between two versions of an object.</summary>
    public static IReadOnlyList<string> Fields(
        IKubernetesObject<V1ObjectMeta> before,
        IKubernetesObject<V1ObjectMeta> after
    ) => [.. Paths(Patch(before, after))];

    static IEnumerable<string> Paths(JsonObject patch) =>
        patch.SelectMany(field =>
            field.Value is JsonObject { Count: > 0 } nested
                ? Paths(nested).Select(path => $"{field.Key}.{path}")
                : [field.Key]
        );

    static JsonObject Difference(JsonObject from, JsonObject to)
    {
        var patch = new JsonObject();
        foreach (var name in from.Concat(to).Select(field => field.Key).Distinct())
        {
            if (!JsonNode.DeepEquals(from[name], to[name]))
                patch[name] = (from[name], to[name]) is (JsonObject before, JsonObject after)
                    ? Difference(before, after)
                    : to[name]?.DeepClone();
        }

        return patch;
    }

    static HashSet<string> KeysOf(IKubernetesObject<V1ObjectMeta> item) =>
        [
            .. item.GetAnnotation(Annotations.ManagedKeys)?.Split(' ') ?? [],
            Annotations.ManagedKeys,
            Annotations.AppliedHash,
        ];

    static JsonObject Content(IKubernetesObject<V1ObjectMeta> item, HashSet<string> keys)
    {
        var metadata = Metadata(item.Metadata, keys);
        var owners = item.Metadata.OwnerReferences?.Where(owner => owner.Kind == StoreCluster.KindText) ?? [];
        metadata["ownerReferences"] = JsonSerializer.SerializeToNode(owners, GuardedJson.Options);
        var spec = JsonSerializer.SerializeToNode<object>(item, GuardedJson.Options)!["spec"]?.DeepClone();
        if (item is V1StatefulSet { Spec.Template.Metadata: { } template })
            spec!["template"]!["metadata"] = Metadata(template, keys);
        return new JsonObject { ["metadata"] = metadata, ["spec"] = spec };
    }

    static JsonObject Metadata(V1ObjectMeta metadata, HashSet<string> keys)
    {
        JsonObject Managed(IDictionary<string, string>? entries) =>
            new(
                entries
                    ?.Where(entry => keys.Contains(entry.Key))
                    .OrderBy(entry => entry.Key, StringComparer.Ordinal)
                    .Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value))
                    ?? []
            );
        return new JsonObject
        {
            ["labels"] = Managed(metadata.Labels),
            ["annotations"] = Managed(metadata.Annotations),
        };
    }
}

/// <summary>
/// The base type for parts of a third-party spec. It preserves fields that the operator does not set, so that
/// <see cref="Drift"/> can detect them.
/// </summary>
public abstract record ExtensibleSpec
{
    [System.Text.Json.Serialization.JsonExtensionData]
    public Dictionary<string, JsonElement>? OtherFields { get; init; }
}
