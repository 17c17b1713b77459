using k8s.Models;

namespace Operator.Controller;

/// <summary>Of an object, as a merge patch has them: null takes a field away, and what is not named stays.</summary>
sealed class Fields : Dictionary<string, object?>
{
    public Fields()
        : base(StringComparer.Ordinal) { }

    public Fields(IEnumerable<KeyValuePair<string, object?>> fields)
        : base(fields, StringComparer.Ordinal) { }

    /// <summary>Gives the live object the labels of the rendered one.</summary>
    public static Fields Labels(IMetadata<V1ObjectMeta> live, IMetadata<V1ObjectMeta> rendered) =>
        new()
        {
            ["metadata"] = new Fields { ["uid"] = live.Uid(), ["labels"] = rendered.Labels() },
        };

    /// <summary>One annotation, of the object with this uid alone.</summary>
    public static Fields Annotation(string uid, string name, string value) =>
        new()
        {
            ["metadata"] = new Fields
            {
                ["uid"] = uid,
                ["annotations"] = new Fields { [name] = value },
            },
        };
}
