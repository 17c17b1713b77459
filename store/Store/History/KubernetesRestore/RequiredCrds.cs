using System.Text.Json.Nodes;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>The definitions of the custom resources that are put back: without theirs nobody takes them.</summary>
/// <param name="keys">The key of each restored object; receives those of the definitions that are added.</param>
sealed class RequiredCrds(Dictionary<JsonObject, string> keys)
{
    const string Folder = "/registry/apiextensions.k8s.io/customresourcedefinitions/";

    /// <summary>By their names, such as things.example.com.</summary>
    readonly Dictionary<string, List<JsonObject>> users = new(StringComparer.Ordinal);

    readonly Dictionary<JsonObject, JsonObject> definitions = [];

    /// <summary>Some are put back themselves.</summary>
    public bool AreNew { get; private set; }

    /// <summary>Custom resources stand below their group, in JSON: /registry/example.com/things/default/name. So do
    /// APIServices, which Kubernetes defines itself.</summary>
    public void Add(Change change, JsonObject found)
    {
        if (
            change.After.Value.Span is not [(byte)'{', ..]
            || found["kind"]!.ToString() == "CustomResourceDefinition"
            || change.Key.ToStringUtf8().Split('/') is not [_, _, var group, var plural, _, ..]
            || group == "apiregistration.k8s.io"
            || !found["apiVersion"]!.ToString().StartsWith(group + "/", StringComparison.Ordinal)
        )
            return;
        var name = $"{plural}.{group}";
        if (!users.TryGetValue(name, out var objects))
            users[name] = objects = [];
        objects.Add(found);
    }

    /// <summary>Adds the definitions that are missing now to what is put back, as they were then. Takes out what has
    /// none.</summary>
    /// <returns>The names of definitions that were not there then, either.</returns>
    public async Task<IReadOnlyList<string>> CompleteAsync(
        HistoryQuestion asked,
        List<JsonObject> objects,
        PointInTime then
    )
    {
        var restored = objects
            .Where(found => found["kind"]!.ToString() == "CustomResourceDefinition")
            .ToLookup(found => found["metadata"].Field("name")?.ToString(), StringComparer.Ordinal);
        List<string> missing = [];
        foreach (var (name, resources) in users)
        {
            var definition = restored[name].FirstOrDefault();
            AreNew |= definition is not null;
            definition ??= (await StoredObject.ReadAsync(asked, Folder + name, null)).Content;
            if (definition is null && (await StoredObject.ReadAsync(asked, Folder + name, then)).Content is { } former)
            {
                objects.Add(definition = former);
                keys[former] = Folder + name;
                AreNew = true;
            }
            if (definition is not null)
                resources.ForEach(resource => definitions[resource] = definition);
            else
            {
                missing.Add(name);
                objects.RemoveAll(resources.Contains);
            }
        }
        return missing;
    }

    /// <summary>Returns the definition that applies to a custom resource after the restore, or null for a built-in
    /// kind. Valid after <see cref="CompleteAsync"/>.</summary>
    public JsonObject? Of(JsonObject found) => definitions.GetValueOrDefault(found);
}
