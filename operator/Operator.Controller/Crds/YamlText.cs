using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Operator.Controller.Crds;

/// <summary>
/// Writes JSON as block-style YAML and preserves the field order, so that generated files have small diffs.
/// </summary>
static class YamlText
{
    public static string Write(JsonNode node)
    {
        using var text = new StringWriter();
        var emitter = new Emitter(text, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n"));
        new YamlStream(new YamlDocument(ToYaml(node))).Save(emitter, assignAnchors: false);
        return text.ToString()[..^"...\n".Length];
    }

    static YamlNode ToYaml(JsonNode? node) =>
        node switch
        {
            JsonObject map => new YamlMappingNode(
                map.Select(field => KeyValuePair.Create<YamlNode, YamlNode>(Scalar(field.Key), ToYaml(field.Value)))
            ),
            JsonArray list => new YamlSequenceNode(list.Select(ToYaml)),
            _ when node?.GetValueKind() == JsonValueKind.String => Scalar(node.GetValue<string>()),
            _ => new YamlScalarNode(node?.ToJsonString() ?? "null") { Style = ScalarStyle.Plain },
        };

    static YamlScalarNode Scalar(string text) =>
        new(text) { Style = IsPlain(text) ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted };

    /// <summary>
    /// Returns whether a string can be written without quotes. The check is deliberately stricter than YAML requires,
    /// and accepts only plain words and sentences.
    /// </summary>
    static bool IsPlain(string text) =>
        text.Length > 0
        && (char.IsAsciiLetter(text[0]) || text[0] == '/')
        && text[^1] != ' '
        && text.All(letter =>
            char.IsAsciiLetterOrDigit(letter) || " _./,;()'=-".Contains(letter, StringComparison.Ordinal)
        )
        && !ReservedWords.Contains(text);

    /// <summary>The words that YAML 1.1 or 1.2 parses as Booleans or null instead of strings.</summary>
    static readonly HashSet<string> ReservedWords = new(
        ["true", "false", "yes", "no", "on", "off", "null", "y", "n"],
        StringComparer.OrdinalIgnoreCase
    );
}
