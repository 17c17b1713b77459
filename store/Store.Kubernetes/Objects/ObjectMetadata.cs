using System.Text.Json;
using Google.Protobuf;
using Store.State.History;
using static Store.Kubernetes.Objects.ProtobufField;

namespace Store.Kubernetes.Objects;

/// <summary>An entry of metadata.ownerReferences. Its parts are untrusted text.</summary>
public sealed record OwnerReference(string ApiVersion, string Kind, string Name, string Uid);

/// <summary>
/// The part of an object's metadata that decides when Kubernetes deletes it. Reading it builds no tree of the object,
/// so it is cheap enough for every changed key of a cluster.
/// </summary>
public sealed record ObjectMetadata(string Uid, bool IsTerminating, IReadOnlyList<OwnerReference> Owners)
{
    /// <summary>Bounds the memory for a crafted value. Real objects have a few owners at most.</summary>
    const int MaxOwners = 256;

    /// <summary>Returns <c>null</c> if the value is encrypted or is not a well-formed object.</summary>
    public static ObjectMetadata? Read(ByteString value)
    {
        try
        {
            return value.Span.StartsWith(KubernetesKey.ProtobufMagic)
                    ? FromProtobuf(value.Memory[KubernetesKey.ProtobufMagic.Length..])
                : value.Span.StartsWith("{"u8) && JsonText.IsValid(value.Span) ? FromJson(value.Memory)
                : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>The field numbers are those of ObjectMeta and OwnerReference in k8s.io/apimachinery.</summary>
    static ObjectMetadata FromProtobuf(ReadOnlyMemory<byte> envelope)
    {
        var metadata = Last(Last(envelope, 2).Bytes, 1).Bytes;
        List<OwnerReference> owners = [];
        for (var rest = metadata; !rest.IsEmpty && owners.Count < MaxOwners; )
            if (Next(ref rest) is { Field: 13, Bytes: var owner })
                owners.Add(new(Last(owner, 5).Text, Last(owner, 1).Text, Last(owner, 3).Text, Last(owner, 4).Text));
        return new(Last(metadata, 5).Text, !Last(metadata, 9).IsEmpty, owners);
    }

    static ObjectMetadata FromJson(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        var metadata = Child(document.RootElement, "metadata");
        var owners = Child(metadata, "ownerReferences");
        return new(
            Text(metadata, "uid"),
            Text(metadata, "deletionTimestamp").Length > 0,
            owners.ValueKind == JsonValueKind.Array ? [.. owners.EnumerateArray().Take(MaxOwners).Select(Owner)] : []
        );

        static OwnerReference Owner(JsonElement owner) =>
            new(Text(owner, "apiVersion"), Text(owner, "kind"), Text(owner, "name"), Text(owner, "uid"));

        static JsonElement Child(JsonElement parent, string name) =>
            parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var child) ? child : default;

        static string Text(JsonElement parent, string name) =>
            Child(parent, name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : "";
    }
}
