using System.Collections.Concurrent;
using System.Reflection;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// The API group, version and names of a type. They come from KubernetesClient's attribute, or from
/// <see cref="ResourceAttribute"/> for custom resources.
/// </summary>
sealed record ResourceKind(string Group, string Version, string Kind, string Plural)
{
    static readonly ConcurrentDictionary<Type, ResourceKind> Kinds = new();

    public static ResourceKind Of<T>() => Kinds.GetOrAdd(typeof(T), Read);

    /// <summary>
    /// Returns the API path, relative to the server URL. If no namespace is given, the path covers all namespaces. If
    /// no name is given, the path refers to the collection.
    /// </summary>
    public string Path(string? @namespace, string? name = null, string? subresource = null)
    {
        var root = Group.Length == 0 ? $"api/{Version}" : $"apis/{Group}/{Version}";
        var scope = string.IsNullOrEmpty(@namespace) ? null : $"namespaces/{@namespace}";
        string?[] segments = [root, scope, Plural, name, subresource];
        return string.Join('/', segments.OfType<string>());
    }

    static ResourceKind Read(Type type)
    {
        if (type.GetCustomAttribute<ResourceAttribute>() is { } custom)
            return new ResourceKind(custom.Group, custom.Version, custom.Kind, custom.Plural);
        var built = type.GetCustomAttribute<KubernetesEntityAttribute>()
            ?? throw new InvalidOperationException($"{type.Name} has no [Resource] or [KubernetesEntity] attribute");
        return new ResourceKind(built.Group, built.ApiVersion, built.Kind, built.PluralName);
    }
}
