using System.Text.Json;
using System.Text.Json.Serialization;

namespace Operator.Core;

/// <summary>Reads an unknown name as the default value: another operator version may have written the status.</summary>
public sealed class LenientEnumConverter<T> : JsonConverter<T>
    where T : struct, Enum
{
    static readonly Dictionary<string, T> ByName = Enum.GetValues<T>().ToDictionary(value => value.ToString());

    public static T Parse(string? name) => ByName.GetValueOrDefault(name ?? "");

    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Parse(reader.GetString());

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
