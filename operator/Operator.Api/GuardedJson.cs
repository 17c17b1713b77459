using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using k8s;
using k8s.Models;

namespace Operator.Api;

/// <summary>Provides serializer options that deserialize untrusted objects in bounded time.</summary>
public static class GuardedJson
{
    public static readonly JsonSerializerOptions Options = CreateOptions();

    /// <summary>
    /// Returns the serialized properties of a type. The JSON name is the property name in camel case, unless
    /// <see cref="JsonPropertyNameAttribute"/> overrides it.
    /// </summary>
    public static IEnumerable<(string Name, PropertyInfo Property)> FieldsOf(Type type) =>
        Options
            .GetTypeInfo(type)
            .Properties.Where(field => field is { Get: not null, IsExtensionData: false })
            .Select(field => (field.Name, (PropertyInfo)field.AttributeProvider!));

    /// <summary>
    /// Creates a copy of KubernetesClient's options that validates quantities before parsing them and rejects null for
    /// non-nullable properties.
    /// </summary>
    static JsonSerializerOptions CreateOptions()
    {
        JsonSerializerOptions? defaults = null;
        KubernetesJson.AddJsonOptions(options => defaults = options);
        var guarded = new JsonSerializerOptions(defaults!) { RespectNullableAnnotations = true };
        guarded.Converters.Insert(0, new BoundedQuantity());
        guarded.TypeInfoResolver = (guarded.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(
            TreatNullAsAbsent
        );
        return guarded;
    }

    /// <summary>
    /// Configures a type so that a JSON null leaves a property at its default value. This is needed because optional
    /// objects are nullable in the CRDs (see <see cref="CrdBuilder"/>).
    /// </summary>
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

    /// <summary>
    /// Validates a quantity in a pod spec before parsing it. Otherwise "1e4000000" would take seconds to parse, and
    /// "1GB" would throw an exception type that callers do not expect.
    /// </summary>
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
