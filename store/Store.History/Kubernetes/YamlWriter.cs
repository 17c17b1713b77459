using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Store.Protocol;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Store.History.Kubernetes;

/// <summary>Writes a Kubernetes object as block-style YAML of bounded length.</summary>
static class YamlWriter
{
    /// <summary>The limit for commands. Indentation and escapes can make the text 100 times the value.</summary>
    public const int LengthMax = 16 << 20;

    static readonly SearchValues<char> PlainCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:-"
    );

    /// <summary>kubectl reads YAML 1.1, in which these words are not strings.</summary>
    static readonly SearchValues<string> Keywords = SearchValues.Create(
        ["y", "n", "yes", "no", "on", "off", "true", "false", "null"],
        StringComparison.OrdinalIgnoreCase
    );

    // Events are immutable, and sharing them keeps a conversion within YamlValue.MemoryBytes.
    static readonly MappingStart ObjectStart = new();
    static readonly MappingEnd ObjectEnd = new();
    static readonly SequenceStart ArrayStart = new(default, default, isImplicit: true, SequenceStyle.Block);
    static readonly SequenceEnd ArrayEnd = new();

    /// <summary>Returns null if the text would have more than <paramref name="lengthMax"/> characters.</summary>
    public static string? Write(JsonObject root, int lengthMax = LengthMax)
    {
        using var output = new BoundedOutput(lengthMax);
        var emitter = new Emitter(output);
        try
        {
            emitter.Emit(new StreamStart());
            emitter.Emit(new DocumentStart());
            Emit(emitter, root);
            emitter.Emit(new DocumentEnd(isImplicit: true));
            return output.ToString();
        }
        catch (InternalBufferOverflowException)
        {
            return null;
        }
    }

    static void Emit(Emitter emitter, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject fields:
                emitter.Emit(ObjectStart);
                foreach (var (name, value) in fields)
                {
                    emitter.Emit(Text(name));
                    Emit(emitter, value);
                }
                emitter.Emit(ObjectEnd);
                break;
            case JsonArray items:
                emitter.Emit(ArrayStart);
                foreach (var item in items)
                    Emit(emitter, item);
                emitter.Emit(ArrayEnd);
                break;
            case JsonValue value when value.TryGetValue<string>(out var text):
                emitter.Emit(Text(text));
                break;
            default:
                emitter.Emit(new Scalar(node?.ToJsonString() ?? "null"));
                break;
        }
    }

    /// <summary>The emitter knows only YAML's syntax, so it would not quote a string such as "true" or "1".</summary>
    static Scalar Text(string text)
    {
        var style =
            IsPlain(text) ? ScalarStyle.Plain
            : IsBlock(text) ? ScalarStyle.Literal
            : ScalarStyle.DoubleQuoted;
        return new(default, default, text, style, isPlainImplicit: true, isQuotedImplicit: true);
    }

    static bool IsPlain(string text) =>
        text is [var first, ..]
        && (char.IsAsciiLetter(first) || first == '/')
        && !text.AsSpan().ContainsAnyExcept(PlainCharacters)
        && !Keywords.Contains(text);

    /// <summary>Embedded configuration files are easier to read without escapes.</summary>
    static bool IsBlock(string text) =>
        text.Contains('\n', StringComparison.Ordinal)
        && !text.EndsWith("\n\n", StringComparison.Ordinal)
        && text[0] is not (' ' or '\n')
        && !text.Any(IsControl);

    static bool IsControl(char character) => character != '\n' && ControlCharacters.Contains(character);

    /// <summary>Stops the emitter at the limit, and escapes the bidirectional overrides that it considers printable.
    /// Those occur only in double-quoted scalars.</summary>
    sealed class BoundedOutput(int lengthMax) : TextWriter(CultureInfo.InvariantCulture)
    {
        readonly StringBuilder text = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (IsControl(value))
                text.Append(FormatProvider, $"\\u{(int)value:X4}");
            else
                text.Append(value);
            if (text.Length > lengthMax)
                throw new InternalBufferOverflowException();
        }

        /// <summary>The base method copies the string to an array.</summary>
        public override void Write(string? value)
        {
            foreach (var character in value.AsSpan())
                Write(character);
        }

        public override string ToString() => text.ToString();
    }
}
