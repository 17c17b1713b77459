using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Json;

/// <summary>
/// Parses protobuf messages from JSON with the same rules as etcd's gateway. Field names can be in .proto or
/// lowerCamelCase form, 64-bit integers can be numbers or strings, and base64 can use either alphabet with optional
/// padding. Unknown fields and enum names are ignored. <see cref="JsonParser"/> is not used, because it reads numbers
/// as doubles and would lose the low digits of a lease ID.
/// </summary>
public static class MessageReader
{
    /// <summary>Parses a message of the given type.</summary>
    /// <param name="maxElements">
    /// The maximum total number of array elements. The limit is needed because three bytes of JSON can produce an
    /// object of about 100 bytes.
    /// </param>
    /// <exception cref="FormatException">
    /// The JSON is not a valid message of this type. The error message identifies the location.
    /// </exception>
    public static IMessage Read(MessageDescriptor type, JsonElement json, long maxElements) =>
        Read(type, json, ref maxElements);

    static IMessage Read(MessageDescriptor type, JsonElement json, ref long remainingElements)
    {
        if (json.ValueKind != JsonValueKind.Object)
            throw new FormatException(
                $"proto: syntax error: unexpected token {Excerpt(json)}, expected an object for {type.FullName}"
            );
        var message = type.Parser.ParseFrom(ByteString.Empty);
        var seen = new HashSet<FieldDescriptor>();
        foreach (var property in json.EnumerateObject())
        {
            var name = NameOf(property);
            if (FindField(type, name) is not { } field)
                continue;
            if (!seen.Add(field))
                throw new FormatException($"proto: duplicate field \"{name}\"");
            if (property.Value.ValueKind == JsonValueKind.Null)
                continue;
            if (field.RealContainingOneof is { } oneof && oneof.Accessor.GetCaseFieldDescriptor(message) is not null)
                throw new FormatException($"proto: error parsing \"{name}\", oneof {oneof.FullName} is already set");
            Set(message, field, property.Value, ref remainingElements);
        }

        return message;
    }

    static string NameOf(JsonProperty property)
    {
        try
        {
            return property.Name;
        }
        catch (InvalidOperationException)
        {
            throw new FormatException("proto: syntax error: a field name contains an unpaired surrogate");
        }
    }

    static FieldDescriptor? FindField(MessageDescriptor type, string name)
    {
        foreach (var field in type.Fields.InDeclarationOrder())
            if (field.Name == name || field.JsonName == name)
                return field;
        return null;
    }

    static void Set(IMessage message, FieldDescriptor field, JsonElement json, ref long remainingElements)
    {
        if (!field.IsRepeated)
        {
            if (Value(field, json, ref remainingElements) is { } value)
                field.Accessor.SetValue(message, value);
            return;
        }

        if (json.ValueKind != JsonValueKind.Array)
            throw Invalid(field, json);
        var values = (IList)field.Accessor.GetValue(message);
        foreach (var element in json.EnumerateArray())
        {
            // Only transactions have long arrays, so report the transaction limit error.
            if (--remainingElements < 0)
                throw new FormatException(StatusMapping.ToStatus(StoreError.TooManyOperations).Detail);
            if (Value(field, element, ref remainingElements) is { } value)
                values.Add(value);
        }
    }

    /// <summary>Converts a JSON value to a field value. Returns <c>null</c> for an unknown enum name.</summary>
    static object? Value(FieldDescriptor field, JsonElement json, ref long remainingElements) =>
        field.FieldType switch
        {
            FieldType.Message => Read(field.MessageType, json, ref remainingElements),
            FieldType.Bytes => Bytes(field, json),
            FieldType.String => Text(json) ?? throw Invalid(field, json),
            FieldType.Bool => json.ValueKind is JsonValueKind.True or JsonValueKind.False
                ? json.GetBoolean()
                : throw Invalid(field, json),
            FieldType.Int64 => (long)Number(field, json, long.MinValue, long.MaxValue),
            FieldType.UInt64 => (ulong)Number(field, json, ulong.MinValue, ulong.MaxValue),
            FieldType.Int32 => (int)Number(field, json, int.MinValue, int.MaxValue),
            FieldType.UInt32 => (uint)Number(field, json, uint.MinValue, uint.MaxValue),
            FieldType.Enum => ReadEnum(field, json),
            _ => throw new InvalidOperationException($"{field.FullName}: unsupported field type {field.FieldType}"),
        };

    static decimal Number(FieldDescriptor field, JsonElement json, decimal min, decimal max)
    {
        var text = json.ValueKind == JsonValueKind.Number ? json.GetRawText() : Text(json);
        const NumberStyles Json =
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        return
            decimal.TryParse(text, Json, CultureInfo.InvariantCulture, out var number)
            && decimal.IsInteger(number)
            && number >= min
            && number <= max
            ? number
            : throw Invalid(field, json);
    }

    static object? ReadEnum(FieldDescriptor field, JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Number)
            return Enum.ToObject(field.EnumType.ClrType, (int)Number(field, json, int.MinValue, int.MaxValue));
        var name = Text(json) ?? throw Invalid(field, json);
        return field.EnumType.FindValueByName(name) is { } named
            ? Enum.ToObject(field.EnumType.ClrType, named.Number)
            : null;
    }

    static ByteString Bytes(FieldDescriptor field, JsonElement json)
    {
        var text = Text(json)?.TrimEnd('=').Replace('+', '-').Replace('/', '_');
        return text is not null && Base64Url.IsValid(text)
            ? UnsafeByteOperations.UnsafeWrap(Base64Url.DecodeFromChars(text))
            : throw Invalid(field, json);
    }

    /// <summary>Returns the string value, or <c>null</c> if the element is not a valid Unicode string.</summary>
    static string? Text(JsonElement json)
    {
        try
        {
            return json.ValueKind == JsonValueKind.String ? json.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            return null; // The string contains an unpaired surrogate.
        }
    }

    static FormatException Invalid(FieldDescriptor field, JsonElement json) =>
        new(
            $"proto: invalid value for {field.FieldType.ToString().ToLowerInvariant()} field {field.Name}:"
                + $" {Excerpt(json)}"
        );

    static string Excerpt(JsonElement json)
    {
        const int MaxCharacters = 100;
        var text = json.GetRawText();
        return text.Length <= MaxCharacters ? text : text[..MaxCharacters] + "...";
    }
}
