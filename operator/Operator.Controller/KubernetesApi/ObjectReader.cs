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

/// <summary>An object that cannot be read, and what tells it from others all the same.</summary>
/// <param name="Cluster">The StoreCluster that it concerns; null when it concerns none.</param>
/// <param name="Why">Which field is wrong, and what is right.</param>
sealed record Unreadable(string Kind, ObjectKey Key, string? Version, ObjectKey? Cluster, string Why)
{
    /// <summary>Nothing is wrong with it: see <see cref="CacheQuota"/>.</summary>
    public bool OverQuota { get; init; }
}

/// <summary>Either an object or what is wrong with it. Neither where it is passed over: see
/// <see cref="CacheQuota"/>.</summary>
readonly record struct Reading<T>(T? Object, Unreadable? Flaw)
    where T : class;

/// <summary>Reads one object at a time, so that one that cannot be read affects no other. Whatever it holds, the answer
/// is a value and comes soon.</summary>
/// <remarks>The schema does not bound the size of a pod template or the type of its quantities.</remarks>
static class ObjectReader
{
    /// <summary>No size of a document is too deep to be parsed: only the object that is too deep is refused.</summary>
    public static readonly JsonDocumentOptions Documents = new() { MaxDepth = int.MaxValue };

    /// <summary>Specs of hundreds of StoreClusters are in memory at once, and their pods hold parts of them
    /// again.</summary>
    const int MaxSpecBytes = 64 << 10;

    /// <summary>More than the operator ever writes there.</summary>
    const int MaxStatusBytes = 256 << 10;

    /// <summary>Of one pod, Secret or other object of Kubernetes' own. With a label of the operator's, anybody may have
    /// it read what takes a megabyte.</summary>
    const int MaxBuiltInBytes = 256 << 10;

    const int MaxMessageLength = 1000;

    /// <summary>Of what is shown of a path: names of fields are the tenant's, too.</summary>
    const int MaxPathLength = 200;

    /// <summary>Kubernetes' own have 36 characters.</summary>
    const int MaxUidLength = 64;

    /// <summary>Of levels below spec and status. A pod's own affinity has ten.</summary>
    const int MaxLevels = 32;

    public static Reading<T> Read<T>(JsonElement item)
        where T : class
    {
        var read = ReadAsItIs<T>(item);
        if (read.Object is not IKubernetesObject<V1ObjectMeta> own)
            return read;
        // The items of a list have no kind.
        own.Kind ??= ResourceKind.Of<T>().Kind;
        if (!IsCustom<T>())
            return read;
        own.Metadata = Kept(own.Metadata);
        return own is StoreCluster cluster
            ? new((T)(object)(cluster with { Status = cluster.Status?.Bounded() }), Flaw: null)
            : read;
    }

    const int MaxAnnotationLength = 128;

    /// <summary>What is read of the metadata of our own kinds. A tenant may write a megabyte into all the rest of it,
    /// and hundreds of objects are in memory at once.</summary>
    static V1ObjectMeta Kept(V1ObjectMeta all) =>
        new()
        {
            Name = all.Name,
            NamespaceProperty = all.NamespaceProperty,
            Uid = all.Uid,
            Generation = all.Generation,
            ResourceVersion = all.ResourceVersion,
            CreationTimestamp = all.CreationTimestamp,
            DeletionTimestamp = all.DeletionTimestamp,
            Labels = Labels.IsRestoredByVelero(all) ? Labels.BroughtBack : null,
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

    static Reading<T> ReadAsItIs<T>(JsonElement item)
        where T : class
    {
        if (TryRead<T>(item, out var why) is { } value)
            return new Reading<T>(value, Flaw: null);
        // Without what is wrong it can be observed and reported on like any other; nothing is changed meanwhile.
        if (
            typeof(T) == typeof(StoreCluster)
            && WithoutPodTemplate(item) is { } rest
            && TryRead<StoreCluster>(rest, out _) is { } cluster
        )
            return new Reading<T>((T)(object)(cluster with { Flaw = why }), Flaw: null);
        return new Reading<T>(null, Name<T>(item, why!));
    }

    static T? TryRead<T>(JsonElement item, out string? why)
        where T : class
    {
        why = IsCustom<T>() ? OutOfBounds(item) : TooLarge(item);
        if (why is not null)
            return null;
        try
        {
            if (item.Deserialize<T>(GuardedJson.Options) is { } value)
            {
                if (value is not IKubernetesObject<V1ObjectMeta> { Metadata: null })
                    return value;
                why = "metadata is missing";
                return null;
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Converters throw what they like: the fields are looked at one by one below.
        }

        // Names of entries are the tenant's, and may be long.
        why = BoundedText.Of(DecodeError.Find(typeof(T), item, ""), MaxMessageLength);
        return null;
    }

    /// <summary>One of the operator's own kinds, as opposed to those of cert-manager and Prometheus.</summary>
    public static bool IsCustom<T>() => typeof(T).GetCustomAttribute<ResourceAttribute>()?.Group == "storecluster.io";

    static string? TooLarge(JsonElement item) =>
        JsonMarshal.GetRawUtf8Value(item).Length is var bytes && bytes > MaxBuiltInBytes
            ? $"it has {bytes >> 10} KiB, and the operator reads no more than {MaxBuiltInBytes >> 10} KiB of one"
                + " object; take something away"
            : null;

    static string? OutOfBounds(JsonElement item) =>
        OutOfBounds(item, "spec", MaxSpecBytes, "put long texts into a ConfigMap")
        ?? OutOfBounds(
            item,
            "status",
            MaxStatusBytes,
            "take away what is not the operator's with kubectl edit --subresource=status"
        );

    static string? OutOfBounds(JsonElement item, string part, int maxBytes, string advice)
    {
        if (Field(item, part) is not { ValueKind: not JsonValueKind.Undefined } value)
            return null;
        var bytes = JsonMarshal.GetRawUtf8Value(value).Length;
        if (bytes > maxBytes)
            return $"{part} has {bytes >> 10} KiB; make it smaller than {maxBytes >> 10} KiB, and {advice}";
        return OutOfBounds(value, level: 0) is { } wrong
            ? $"{BoundedText.Of(part + wrong.Path, MaxPathLength)} {wrong.Words}"
            : null;
    }

    /// <summary>The path is put together on the way back, once something is wrong. On the way down, a long name would
    /// be copied for each of thousands of values below it.</summary>
    static (string Path, string Words)? OutOfBounds(JsonElement value, int level)
    {
        if (level > MaxLevels)
            return ("", $"is nested deeper than {MaxLevels} levels; take levels away");
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var field in value.EnumerateObject())
            {
                if (OutOfBounds(field.Value, level + 1) is { } wrong)
                    return ($".{field.Name}{wrong.Path}", wrong.Words);
            }
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            var index = 0;
            foreach (var entry in value.EnumerateArray())
            {
                if (entry.ValueKind == JsonValueKind.Null)
                    return ($"[{index}]", "is null; take it away, or give it a value");
                if (OutOfBounds(entry, level + 1) is { } wrong)
                    return ($"[{index}]{wrong.Path}", wrong.Words);
                index++;
            }
        }

        return null;
    }

    /// <summary>It is the only field of a StoreCluster's spec that the schema does not check completely.</summary>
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

    public static Unreadable Name<T>(JsonElement item, string why)
    {
        var metadata = Field(item, "metadata");
        var key = new ObjectKey(Text(metadata, "namespace") ?? "", Text(metadata, "name") ?? "");
        var cluster =
            IsCustom<T>() ? key
            : Text(Field(metadata, "labels"), Labels.Cluster) is { } name ? new ObjectKey(key.Namespace, name)
            : (ObjectKey?)null;
        return new Unreadable(ResourceKind.Of<T>().Kind, key, Text(metadata, "resourceVersion"), cluster, why);
    }

    /// <summary>Of a field; null when there is none, or it is no text.</summary>
    public static string? Text(JsonElement value, string name) =>
        Field(value, name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    /// <summary>Undefined when there is none, or the value is not an object.</summary>
    public static JsonElement Field(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var found) ? found : default;
}
