using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

/// <summary>Edits YAML documents while preserving the fields that this program does not know.</summary>
static class Yaml
{
    /// <summary>Returns the first document, or <c>null</c> if the text is not a YAML mapping.</summary>
    public static YamlMappingNode? Parse(string text)
    {
        try
        {
            var stream = new YamlStream();
            stream.Load(new StringReader(text));
            return stream.Documents is [{ RootNode: YamlMappingNode root }, ..] ? root : null;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException)
        {
            return null;
        }
    }

    public static string Format(YamlMappingNode root)
    {
        using var text = new StringWriter();
        new YamlStream(new YamlDocument(root)).Save(text, assignAnchors: false);
        // The emitter ends every document with a marker that kubeadm does not write.
        return text.ToString()[..^"...\n".Length];
    }

    /// <summary>Creates a quoted scalar, which no parser can mistake for a number or a Boolean.</summary>
    public static YamlScalarNode Quoted(string text) => new(text) { Style = ScalarStyle.DoubleQuoted };

    public static YamlNode? Find(this YamlNode? node, params string[] path) =>
        path.Aggregate(node, (parent, key) =>
            parent is YamlMappingNode mapping && mapping.Children.TryGetValue(key, out var child) ? child : null
        );

    public static string? Text(this YamlNode? node, params string[] path) => (node.Find(path) as YamlScalarNode)?.Value;

    public static IEnumerable<YamlNode> Items(this YamlNode? node, params string[] path) =>
        (node.Find(path) as YamlSequenceNode)?.Children ?? [];
}
