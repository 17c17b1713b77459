using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Detects and reverts changes to the managed content of a child object: its whole spec, its owner, and the
/// labels and annotations that the operator sets.</summary>
/// <remarks>
/// A live object never equals the rendered one, because of API defaulting and mutating webhooks. So each write replaces
/// all managed content, and the checksum of the API server's response is recorded on the object. Any later difference
/// is drift, whether a field was changed, removed or added, and detecting it takes no request. Server-side apply would
/// not do: it keeps fields that others add, such as a second selector key.
/// </remarks>
public static class Drift
{
    /// <summary>Fields of a Service that Kubernetes or a load balancer controller assigns.</summary>
    static readonly string[] Assigned =
    [
        "clusterIP",
        "clusterIPs",
        "ipFamilies",
        "healthCheckNodePort",
        "loadBalancerClass",
        "loadBalancerIP",
    ];

    public static bool IsOn(IKubernetesObject<V1ObjectMeta> live) =>
        live.GetAnnotation(Annotations.Checksum) != Checksum(live);

    public static string Checksum(IKubernetesObject<V1ObjectMeta> item)
    {
        var content = Content(item, KeysOf(item));
        // Adoption by a recreated StoreCluster is not drift.
        foreach (var owner in content["metadata"]!["ownerReferences"]!.AsArray())
            owner!.AsObject().Remove("uid");
        return Fingerprint.Of(content.ToJsonString());
    }

    /// <summary>The JSON merge patch that gives the live object the managed content of the other.</summary>
    public static JsonObject Patch(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> wanted)
    {
        HashSet<string> keys = [.. KeysOf(live), .. KeysOf(wanted)];
        var (from, to) = (Content(live, keys), Content(wanted, keys));
        foreach (var field in Assigned.Where(field => to["spec"]?[field] is null))
            from["spec"]?.AsObject().Remove(field);
        return Difference(from, to);
    }

    /// <summary>The paths of the managed fields in which two versions of an object differ.</summary>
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
            Annotations.Applied,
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

/// <summary>Part of a third party's spec. It keeps the fields that the operator does not set, so that
/// <see cref="Drift"/> sees them.</summary>
public abstract record OpenSpec
{
    [System.Text.Json.Serialization.JsonExtensionData]
    public Dictionary<string, JsonElement>? OtherFields { get; init; }
}
