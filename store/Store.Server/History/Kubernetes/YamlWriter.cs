using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Store.Protocol;

namespace Store.Server;

/// <summary>Writes JSON as block-style YAML. Ambiguous strings are quoted as in JSON, which is valid YAML.</summary>
sealed partial class YamlWriter
{
    /// <summary>The limit for commands. Indentation and escapes can make the text 100 times the value.</summary>
    public const int LengthMax = 16 << 20;

    static readonly SearchValues<char> PlainCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:-"
    );

    static readonly HashSet<string> Reserved = new(StringComparer.OrdinalIgnoreCase)
    {
        "y",
        "n",
        "yes",
        "no",
        "on",
        "off",
        "true",
        "false",
        "null",
    };

    readonly StringBuilder text = new();
    readonly int lengthMax;
    bool isTooLong;

    YamlWriter(int lengthMax) => this.lengthMax = lengthMax;

    /// <summary>Returns null if the text would have more than <paramref name="lengthMax"/> characters.</summary>
    public static string? Write(JsonObject read, int lengthMax = LengthMax)
    {
        var yaml = new YamlWriter(lengthMax);
        yaml.Write(read, firstIndent: "", indent: "");
        return yaml.isTooLong ? null : yaml.text.ToString();
    }

    YamlWriter Append(ReadOnlySpan<char> more)
    {
        isTooLong |= more.Length > lengthMax - text.Length;
        if (!isTooLong)
            text.Append(more);
        return this;
    }

    /// <param name="firstIndent">Has the dash if the object is a list item.</param>
    void Write(JsonObject read, string firstIndent, string indent)
    {
        foreach (var (name, value) in read)
        {
            Append(firstIndent).AppendScalar(name).Append(":").WriteValue(value, indent);
            firstIndent = indent;
        }
    }

    void WriteValue(JsonNode? value, string indent)
    {
        if (isTooLong)
            return;
        switch (value)
        {
            case JsonObject { Count: > 0 } inner:
                Append("\n").Write(inner, indent + "  ", indent + "  ");
                break;
            case JsonArray { Count: > 0 } list:
                Append("\n");
                foreach (var item in list.TakeWhile(_ => !isTooLong))
                    if (item is JsonObject { Count: > 0 } fields)
                        Write(fields, indent + "- ", indent + "  ");
                    else
                        Append(indent).Append("-").WriteValue(item, indent + "  ");
                break;
            case JsonValue scalar when scalar.TryGetValue<string>(out var content):
                if (IsBlock(content))
                    WriteBlock(content, indent + "  ");
                else
                    Append(" ").AppendScalar(content).Append("\n");
                break;
            default:
                Append(" ").Append(value?.ToJsonString() ?? "null").Append("\n");
                break;
        }
    }

    void WriteBlock(ReadOnlySpan<char> content, string indent)
    {
        Append(content.EndsWith('\n') ? " |\n" : " |-\n");
        foreach (var line in content.TrimEnd('\n').Split('\n'))
            Append(content[line].IsEmpty ? "" : indent).Append(content[line]).Append("\n");
    }

    /// <summary>Escapes a slice at a time, because an escape is six times as long as its character.</summary>
    YamlWriter AppendScalar(string content)
    {
        const int SliceLength = 4096;
        if (IsPlain(content))
            return Append(content);
        Append("\"");
        for (var rest = content.AsSpan(); !rest.IsEmpty && !isTooLong; )
        {
            var length = Math.Min(rest.Length, SliceLength);
            if (length < rest.Length && char.IsLowSurrogate(rest[length]))
                length++;
            Append(Pairs().Replace(JsonEncodedText.Encode(rest[..length]).Value, Joined));
            rest = rest[length..];
        }
        return Append("\"");
    }

    /// <summary>Embedded configuration files are easier to read without escapes.</summary>
    static bool IsBlock(string text) =>
        text.Contains('\n', StringComparison.Ordinal)
        && !text.EndsWith("\n\n", StringComparison.Ordinal)
        && text[0] is not (' ' or '\n')
        && !text.Any(c => ControlCharacters.Contains(c) && c is not '\n');

    /// <summary>YAML has no pairs of escapes for characters beyond 16 bits, such as emojis. An escaped backslash in
    /// front of an u is none: the two would not touch.</summary>
    [GeneratedRegex(
        @"\\u(?<high>D[89AB][0-9A-F]{2})\\u(?<low>D[C-F][0-9A-F]{2})",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: -1
    )]
    private static partial Regex Pairs();

    static string Joined(Match pair)
    {
        static char Half(Group digits) => (char)Convert.ToUInt16(digits.Value, 16);
        return $"\\U{char.ConvertToUtf32(Half(pair.Groups["high"]), Half(pair.Groups["low"])):X8}";
    }

    /// <summary>Whether the text cannot be mistaken for a number, a boolean or YAML syntax.</summary>
    static bool IsPlain(string text) =>
        text.Length > 0
        && (char.IsAsciiLetter(text[0]) || text[0] == '/')
        && text[^1] != ':'
        && !text.AsSpan().ContainsAnyExcept(PlainCharacters)
        && !Reserved.Contains(text);
}
