using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Controller.KubernetesApi;

/// <summary>Finds the field that prevents decoding an object, and describes a valid value for it.</summary>
static class DecodeError
{
    const int MaxQuotedLength = 60;

    static readonly NullabilityInfoContext Nullability = new();

    /// <param name="value">That cannot be read as the type.</param>
    /// <param name="path">Of the value, with a dot in front.</param>
    public static string Find(Type type, JsonElement value, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (value.ValueKind == JsonValueKind.Object && Missing(type, value) is { } missing)
            return $"{(path + "." + missing)[1..]} is missing";
        foreach (var (name, its, child) in Children(type, value))
        {
            if (!CanBeRead(its, child))
                return Find(its, child, path + name);
        }

        var field = path.Length > 0 ? path[1..] : "the object";
        return value.ValueKind == JsonValueKind.Null ? $"{field} is null; leave it out, or give it a value"
            // Values of variables may be secret, and this goes into statuses, events and logs.
            : field.Contains(".env[", StringComparison.Ordinal) ? $"{field} is of the wrong kind; write {Wanted(type)}"
            : $"{field} is {BoundedText.Of(value.GetRawText(), MaxQuotedLength)}; write {Wanted(type)}";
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
            // What must not be null and is, fails by itself; what may be is as good as left out.
            where child.ValueKind != JsonValueKind.Undefined && (!isNull || IsNeeded(field.Property))
            orderby isNull descending
            select ($".{field.Name}", isNull ? typeof(void) : field.Property.PropertyType, child);
    }

    static bool IsNeeded(PropertyInfo property)
    {
        lock (Nullability)
            return Nullability.Create(property).WriteState == NullabilityState.NotNull;
    }

    static string Wanted(Type type) =>
        type switch
        {
            _ when type == typeof(bool) => "true or false",
            _ when type == typeof(int) => $"a whole number up to {int.MaxValue}",
            _ when type == typeof(long) => "a whole number",
            _ when type == typeof(double) => "a number",
            _ when type == typeof(string) => "text",
            _ when type == typeof(byte[]) => "text in base64",
            _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => "a time such as 2026-11-27T20:34:00Z",
            _ when type == typeof(Quantity) || type == typeof(ResourceQuantity) => "a quantity such as 500m or 8Gi",
            _ when type.Name.Contains("IntOrString", StringComparison.Ordinal) => "a whole number or text",
            _ when type.IsGenericType && type.GetGenericArguments().Length == 1 => "a list",
            _ => "fields with their values",
        };
}
