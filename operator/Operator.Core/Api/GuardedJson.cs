using System.Text.Json;
using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Operator.Core;

/// <summary>Reads untrusted objects in bounded time.</summary>
public static class GuardedJson
{
    public static readonly JsonSerializerOptions Options = MakeOptions();

    /// <summary>KubernetesClient's own, with quantities that are looked at before they are computed, and without nulls
    /// where there has to be something.</summary>
    static JsonSerializerOptions MakeOptions()
    {
        JsonSerializerOptions? theirs = null;
        KubernetesJson.AddJsonOptions(options => theirs = options);
        var ours = new JsonSerializerOptions(theirs!) { RespectNullableAnnotations = true };
        ours.Converters.Insert(0, new BoundedQuantity());
        return ours;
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
