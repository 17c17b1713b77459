using k8s.Models;

namespace Operator.Controller.KubernetesApi;

/// <summary>An object in a JSON merge patch: null removes a field, and omitted fields stay unchanged.</summary>
sealed class Fields(IEnumerable<KeyValuePair<string, object?>>? fields = null)
    : Dictionary<string, object?>(fields ?? [], StringComparer.Ordinal)
{
    /// <summary>Returns a patch that sets one metadata field, provided that the object still has this UID.</summary>
    public static Fields Metadata(string uid, string field, object? value) =>
        new()
        {
            ["metadata"] = new Fields { ["uid"] = uid, [field] = value },
        };

    /// <summary>Returns a patch that sets the labels of the rendered object on the live object.</summary>
    public static Fields Labels(IMetadata<V1ObjectMeta> live, IMetadata<V1ObjectMeta> rendered) =>
        Metadata(live.Uid(), "labels", rendered.Labels());

    /// <summary>Returns the patch for a Secret's data, which also removes the entries that are not rendered.</summary>
    public static Fields Data(V1Secret? live, V1Secret rendered)
    {
        var data = new Fields(live?.Data?.Keys.Select(entry => KeyValuePair.Create(entry, (object?)null)));
        foreach (var (entry, value) in rendered.Data)
            data[entry] = value;
        return data;
    }

    public static Fields Annotation(string uid, string name, string value) =>
        Metadata(uid, "annotations", new Fields { [name] = value });
}
