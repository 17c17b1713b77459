using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using k8s;
using k8s.Models;

namespace Operator.Api;

/// <summary>Reads untrusted objects in bounded time.</summary>
public static class GuardedJson
{
    public static readonly JsonSerializerOptions Options = MakeOptions();

    /// <summary>The serialized properties of a type. A name is the property's in camel case, unless
    /// <see cref="JsonPropertyNameAttribute"/> gives another.</summary>
    public static IEnumerable<(string Name, PropertyInfo Property)> FieldsOf(Type type) =>
        Options
            .GetTypeInfo(type)
            .Properties.Where(field => field is { Get: not null, IsExtensionData: false })
            .Select(field => (field.Name, (PropertyInfo)field.AttributeProvider!));

    /// <summary>KubernetesClient's own, with quantities that are looked at before they are computed, and without nulls
    /// where there has to be something.</summary>
    static JsonSerializerOptions MakeOptions()
    {
        JsonSerializerOptions? theirs = null;
        KubernetesJson.AddJsonOptions(options => theirs = options);
        var ours = new JsonSerializerOptions(theirs!) { RespectNullableAnnotations = true };
        ours.Converters.Insert(0, new BoundedQuantity());
        ours.TypeInfoResolver = (ours.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(
            TreatNullAsAbsent
        );
        return ours;
    }

    /// <summary>Optional objects are nullable in the CRDs (see <see cref="CrdBuilder"/>). Null keeps the property's
    /// default.</summary>
    static void TreatNullAsAbsent(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.Where(one => !one.PropertyType.IsValueType))
        {
            if (property is not { IsSetNullable: false, IsRequired: false, Set: { } set })
                continue;
            property.IsSetNullable = true;
            property.Set = (owner, value) =>
            {
                if (value is not null)
                    set(owner, value);
            };
        }
    }

    /// <summary>A pod's quantity: "1e4000000" costs seconds, and "1GB" is an exception of a kind that nobody
    /// expects.</summary>
    sealed class BoundedQuantity : JsonConverter<ResourceQuantity>
    {
        public override ResourceQuantity Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options)
        {
            using var value = JsonDocument.ParseValue(ref reader);
            var text = value.RootElement.ValueKind switch
            {
                JsonValueKind.String => value.RootElement.GetString()!,
                JsonValueKind.Number => value.RootElement.GetRawText(),
                _ => "",
            };
            return new Quantity(text.TrimStart('-')).IsValid ? new ResourceQuantity(text) : throw new JsonException();
        }

        public override void Write(Utf8JsonWriter writer, ResourceQuantity value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
