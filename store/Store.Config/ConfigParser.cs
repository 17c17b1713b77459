using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Store.Config;

/// <summary>
/// Builds the nodes of a YAML document from the parser's events. YamlDotNet's own document model rejects repeated keys,
/// ignores merge keys, and has no depth limit.
/// </summary>
sealed class ConfigParser
{
    const int MaxDepth = 32;

    readonly Dictionary<AnchorName, ConfigNode> anchors = [];
    readonly Parser events;

    ConfigParser(TextReader text) => events = new(text);

    /// <summary>Returns the first document, or <c>null</c> if there is none. As in etcd, others are not read.</summary>
    /// <exception cref="YamlException">The document is invalid.</exception>
    public static ConfigNode? Parse(TextReader text)
    {
        var parser = new ConfigParser(text);
        parser.events.Consume<StreamStart>();
        return parser.events.TryConsume<DocumentStart>(out _) ? parser.ReadNode(depth: 0) : null;
    }

    ConfigNode ReadNode(int depth)
    {
        if (events.TryConsume<AnchorAlias>(out var alias))
        {
            var target = anchors.GetValueOrDefault(alias.Value)
                ?? throw Invalid(alias, $"unknown anchor {alias.Value}");
            target.IsAliased = true;
            return target;
        }

        var start = events.Consume<NodeEvent>();
        if (depth > MaxDepth)
            throw Invalid(start, $"the document is nested more than {MaxDepth} levels deep");
        ConfigNode node = start switch
        {
            Scalar scalar => new ConfigScalar(start.Start.Line, scalar.Value, IsString(scalar)),
            SequenceStart => new ConfigList(start.Start.Line, ReadItems(depth + 1)),
            _ => new ConfigMapping(start.Start.Line, ReadEntries(depth + 1)),
        };
        if (!start.Anchor.IsEmpty)
            anchors[start.Anchor] = node;
        return node;
    }

    List<ConfigNode> ReadItems(int depth)
    {
        var items = new List<ConfigNode>();
        while (!events.TryConsume<SequenceEnd>(out _))
            items.Add(ReadNode(depth));
        return items;
    }

    /// <summary>
    /// Reads a mapping. As in etcd, each entry replaces an earlier one with the same key, even if it comes from a merge
    /// key. In a list of merged mappings, the first one wins.
    /// </summary>
    Dictionary<string, ConfigNode> ReadEntries(int depth)
    {
        var entries = new Dictionary<string, ConfigNode>(StringComparer.Ordinal);
        while (!events.TryConsume<MappingEnd>(out _))
        {
            var start = events.Current!;
            var key = ReadNode(depth) as ConfigScalar ?? throw Invalid(start, "a key must be a scalar");
            var value = ReadNode(depth);
            if (start is not Scalar { Value: "<<", Style: ScalarStyle.Plain })
            {
                entries[key.Text] = value;
                continue;
            }

            foreach (var source in value is ConfigList list ? list.Items.Reverse() : [value])
            {
                var merged = source as ConfigMapping ?? throw Invalid(start, "<< requires a mapping or a list of them");
                foreach (var (name, node) in merged.Entries)
                    entries[name] = node;
            }
        }

        return entries;
    }

    static bool IsString(Scalar scalar) =>
        scalar.Tag.IsEmpty ? scalar.Style != ScalarStyle.Plain : scalar.Tag == "tag:yaml.org,2002:str";

    static YamlException Invalid(ParsingEvent at, string message) => new(at.Start, at.End, message);
}
