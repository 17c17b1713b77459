using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Controller.KubernetesApi;

/// <summary>Identifies an object that cannot be decoded, and describes the error.</summary>
/// <param name="Cluster">The StoreCluster that the object belongs to, or <c>null</c> if there is none.</param>
/// <param name="Message">Describes the invalid field and the expected value.</param>
sealed record Unreadable(string Kind, ObjectKey Key, string? Version, ObjectKey? Cluster, string Message)
{
    /// <summary>Whether the object is valid but exceeds the <see cref="CacheQuota"/>.</summary>
    public bool OverQuota { get; init; }
}

/// <summary>
/// Either a decoded object or the decoding error. Both are <c>null</c> if the <see cref="CacheQuota"/> dropped the
/// object.
/// </summary>
readonly record struct Decoded<T>(T? Object, Unreadable? Error)
    where T : class;

/// <summary>
/// Decodes objects individually, so that an unreadable object does not affect other objects. Decoding never throws and
/// finishes in bounded time for any input.
/// </summary>
/// <remarks>The CRD schema does not limit the size of a pod template or restrict the type of its quantities.</remarks>
static class ObjectReader
{
    /// <summary>
    /// Parser options without a depth limit, so that one deeply nested object does not cause the whole response to be
    /// rejected.
    /// </summary>
    public static readonly JsonDocumentOptions Documents = new() { MaxDepth = int.MaxValue };

    /// <summary>
    /// The maximum size of a spec, in bytes. Hundreds of specs are in memory at once, and parts of each spec are
    /// duplicated in its pods.
    /// </summary>
    const int MaxSpecBytes = 64 << 10;

    /// <summary>The maximum size of a status. It exceeds anything that the operator writes.</summary>
    const int MaxStatusBytes = 256 << 10;

    /// <summary>
    /// The maximum size of a built-in object such as a pod or Secret. Without this limit, any user could make the
    /// operator read a megabyte-sized object by adding the operator's label to it.
    /// </summary>
    const int MaxBuiltInBytes = 256 << 10;

    const int MaxMessageLength = 1000;

    /// <summary>The maximum length of a field path in a message, because tenants also control field names.</summary>
    const int MaxPathLength = 200;

    /// <summary>The maximum length of a UID. The UIDs that Kubernetes generates have 36 characters.</summary>
    const int MaxUidLength = 64;

    /// <summary>The maximum nesting depth below spec and status. A pod affinity needs ten levels.</summary>
    const int MaxDepth = 32;

    public static Decoded<T> Read<T>(JsonElement item)
        where T : class
    {
        var read = Decode<T>(item);
        if (read.Object is not IKubernetesObject<V1ObjectMeta> own)
            return read;
        // The items of a list do not include their kind.
        own.Kind ??= ResourceKind.Of<T>().Kind;
        if (!IsCustom<T>())
            return read;
        own.Metadata = TrimMetadata(own.Metadata);
        return own is StoreCluster cluster
            ? new((T)(object)(cluster with { Status = cluster.Status?.Bounded() }), Error: null)
            : read;
    }

    const int MaxAnnotationLength = 128;

    /// <summary>
    /// Trims the metadata of a custom resource to the fields that the operator uses. A tenant could write a megabyte
    /// into the other fields, and hundreds of objects are in memory at once.
    /// </summary>
    static V1ObjectMeta TrimMetadata(V1ObjectMeta all) =>
        new()
        {
            Name = all.Name,
            NamespaceProperty = all.NamespaceProperty,
            Uid = all.Uid,
            Generation = all.Generation,
            ResourceVersion = all.ResourceVersion,
            CreationTimestamp = all.CreationTimestamp,
            DeletionTimestamp = all.DeletionTimestamp,
            Finalizers = all
                .Finalizers?.Intersect([StoreTenant.Finalizer, StoreBackup.Finalizer], StringComparer.Ordinal)
                .ToList()
                is { Count: > 0 } own
                ? own
                : null,
            Labels = Labels.IsRestoredByVelero(all) ? Labels.VeleroMarker : null,
            Annotations = all
                .Annotations?.Where(pair =>
                    Annotations.Requests.Contains(pair.Key) && pair.Value?.Length <= MaxAnnotationLength
                )
                .ToDictionary(),
            OwnerReferences = all
                .OwnerReferences?.Where(owner => owner is { Controller: true, Uid.Length: <= MaxUidLength })
                .Take(1)
                .Select(owner => new V1OwnerReference { Uid = owner.Uid, Controller = true })
                .ToList(),
        };

    static Decoded<T> Decode<T>(JsonElement item)
        where T : class
    {
        if (TryRead<T>(item, out var problem) is { } value)
            return new Decoded<T>(value, Error: null);
        // Try again without the pod template, so that the operator can still observe the cluster and report its status.
        // The operator makes no changes until the template is fixed.
        if (
            typeof(T) == typeof(StoreCluster)
            && WithoutPodTemplate(item) is { } rest
            && TryRead<StoreCluster>(rest, out _) is { } cluster
        )
            return new Decoded<T>((T)(object)(cluster with { SpecDecodeError = problem }), Error: null);
        return new Decoded<T>(null, DescribeUnreadable<T>(item, problem!));
    }

    static T? TryRead<T>(JsonElement item, out string? problem)
        where T : class
    {
        problem = IsCustom<T>() ? OutOfBounds(item) : TooLarge(item);
        if (problem is not null)
            return null;
        try
        {
            if (item.Deserialize<T>(GuardedJson.Options) is { } value)
            {
                if (value is not IKubernetesObject<V1ObjectMeta> { Metadata: null })
                    return value;
                problem = "metadata is missing";
                return null;
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Converters can throw any exception type. The code below locates the invalid field.
        }

        // Tenants control map keys, so the message may be long.
        problem = BoundedText.Truncate(DecodeError.Find(typeof(T), item, ""), MaxMessageLength);
        return null;
    }

    /// <summary>
    /// Returns whether the type is one of the operator's own kinds, as opposed to a built-in, cert-manager or
    /// Prometheus kind.
    /// </summary>
    public static bool IsCustom<T>() => typeof(T).GetCustomAttribute<ResourceAttribute>()?.Group == "storecluster.io";

    static string? TooLarge(JsonElement item) =>
        JsonMarshal.GetRawUtf8Value(item).Length is var bytes && bytes > MaxBuiltInBytes
            ? $"its size of {bytes >> 10} KiB exceeds the operator's limit of {MaxBuiltInBytes >> 10} KiB per object;"
                + $" reduce its size"
            : null;

    static string? OutOfBounds(JsonElement item) =>
        OutOfBounds(item, "spec", MaxSpecBytes, "move large values to a ConfigMap")
        ?? OutOfBounds(
            item,
            "status",
            MaxStatusBytes,
            "use 'kubectl edit --subresource=status' to remove entries that the operator did not write"
        );

    static string? OutOfBounds(JsonElement item, string part, int maxBytes, string advice)
    {
        if (Field(item, part) is not { ValueKind: not JsonValueKind.Undefined } value)
            return null;
        var bytes = JsonMarshal.GetRawUtf8Value(value).Length;
        if (bytes > maxBytes)
            return $"{part} is {bytes >> 10} KiB, which exceeds the limit of {maxBytes >> 10} KiB; {advice}";
        return OutOfBounds(value, level: 0) is { } violation
            ? $"{BoundedText.Truncate(part + violation.Path, MaxPathLength)} {violation.Problem}"
            : null;
    }

    /// <summary>
    /// Finds a null list item or a value that is nested too deeply. The field path is built only after an error is
    /// found. Building it during the traversal would copy a long name for each of thousands of values.
    /// </summary>
    static (string Path, string Problem)? OutOfBounds(JsonElement value, int level)
    {
        if (level > MaxDepth)
            return ("", $"is nested deeper than {MaxDepth} levels; reduce the nesting");
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var field in value.EnumerateObject())
            {
                if (OutOfBounds(field.Value, level + 1) is { } violation)
                    return ($".{field.Name}{violation.Path}", violation.Problem);
            }
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            var index = 0;
            foreach (var entry in value.EnumerateArray())
            {
                if (entry.ValueKind == JsonValueKind.Null)
                    return ($"[{index}]", "is null; remove it or set a value");
                if (OutOfBounds(entry, level + 1) is { } violation)
                    return ($"[{index}]{violation.Path}", violation.Problem);
                index++;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the object without spec.podTemplate, which is the only field of a StoreCluster's spec that the schema
    /// does not validate completely.
    /// </summary>
    static JsonElement? WithoutPodTemplate(JsonElement item)
    {
        if (Field(item, "spec").ValueKind != JsonValueKind.Object)
            return null;
        try
        {
            var rest = JsonObject.Create(item)!;
            rest["spec"]!.AsObject().Remove("podTemplate");
            return JsonSerializer.SerializeToElement(rest);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    public static Unreadable DescribeUnreadable<T>(JsonElement item, string problem)
    {
        var metadata = Field(item, "metadata");
        var key = new ObjectKey(Text(metadata, "namespace") ?? "", Text(metadata, "name") ?? "");
        var cluster =
            IsCustom<T>() ? key
            : Text(Field(metadata, "labels"), Labels.Cluster) is { } name ? new ObjectKey(key.Namespace, name)
            : (ObjectKey?)null;
        return new Unreadable(ResourceKind.Of<T>().Kind, key, Text(metadata, "resourceVersion"), cluster, problem);
    }

    /// <summary>
    /// Returns the value of a string field, or <c>null</c> if the field is missing or is not a string.
    /// </summary>
    public static string? Text(JsonElement value, string name) =>
        Field(value, name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    /// <summary>
    /// Returns a field, or an undefined element if the field is missing or <paramref name="value"/> is not an object.
    /// </summary>
    public static JsonElement Field(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var found) ? found : default;
}
