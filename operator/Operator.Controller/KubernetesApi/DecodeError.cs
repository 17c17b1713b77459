using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Finds the field that prevents an object from being decoded, and describes the values that the field accepts.
/// </summary>
static class DecodeError
{
    const int MaxQuotedLength = 60;

    static readonly NullabilityInfoContext Nullability = new();

    /// <summary>Returns a message that describes the first invalid field.</summary>
    /// <param name="value">A value that cannot be deserialized as <paramref name="type"/>.</param>
    /// <param name="path">The path of the value, with a leading dot.</param>
    public static string Find(Type type, JsonElement value, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (value.ValueKind == JsonValueKind.Object && Missing(type, value) is { } missing)
            return $"{(path + "." + missing)[1..]} is missing";
        foreach (var (name, childType, child) in Children(type, value))
        {
            if (!CanBeRead(childType, child))
                return Find(childType, child, path + name);
        }

        var field = path.Length > 0 ? path[1..] : "the object";
        return value.ValueKind == JsonValueKind.Null ? $"{field} is null; remove it or set a value"
            // Environment variable values may be secret, and this message appears in the status, events and logs.
            : field.Contains(".env[", StringComparison.Ordinal)
                ? $"{field} has the wrong type; expected {Expected(type)}"
            : $"{field} is {BoundedText.Truncate(value.GetRawText(), MaxQuotedLength)}; expected {Expected(type)}";
    }

    static bool CanBeRead(Type type, JsonElement value)
    {
        try
        {
            value.Deserialize(type, GuardedJson.Options);
            return true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }

    static string? Missing(Type type, JsonElement value) =>
        GuardedJson
            .FieldsOf(type)
            .Where(field => field.Property.GetCustomAttribute<RequiredMemberAttribute>() is not null)
            .Select(field => field.Name)
            .FirstOrDefault(name => !value.TryGetProperty(name, out _));

    static IEnumerable<(string Name, Type Type, JsonElement Value)> Children(Type type, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Array && type != typeof(string) && type.IsGenericType)
            return value.EnumerateArray().Select((entry, at) => ($"[{at}]", type.GetGenericArguments()[0], entry));
        if (value.ValueKind != JsonValueKind.Object)
            return [];
        if (type.IsGenericType)
            return value
                .EnumerateObject()
                .Select(entry => ($".{entry.Name}", type.GetGenericArguments()[^1], entry.Value));
        return from field in GuardedJson.FieldsOf(type)
            let child = ObjectReader.Field(value, field.Name)
            let isNull = child.ValueKind == JsonValueKind.Null
            // A null in a non-nullable field is an error. A null in a nullable field is treated as absent.
            where child.ValueKind != JsonValueKind.Undefined && (!isNull || IsNonNullable(field.Property))
            orderby isNull descending
            select ($".{field.Name}", isNull ? typeof(void) : field.Property.PropertyType, child);
    }

    static bool IsNonNullable(PropertyInfo property)
    {
        lock (Nullability)
            return Nullability.Create(property).WriteState == NullabilityState.NotNull;
    }

    static string Expected(Type type) =>
        type switch
        {
            _ when type == typeof(bool) => "true or false",
            _ when type == typeof(int) => $"an integer up to {int.MaxValue}",
            _ when type == typeof(long) => "an integer",
            _ when type == typeof(double) => "a number",
            _ when type == typeof(string) => "a string",
            _ when type == typeof(byte[]) => "a base64-encoded string",
            _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => "a time such as 2026-11-27T20:34:00Z",
            _ when type == typeof(Quantity) || type == typeof(ResourceQuantity) => "a quantity such as 500m or 8Gi",
            _ when type.Name.Contains("IntOrString", StringComparison.Ordinal) => "an integer or a string",
            _ when type.IsGenericType && type.GetGenericArguments().Length == 1 => "a list",
            _ => "an object",
        };
}
