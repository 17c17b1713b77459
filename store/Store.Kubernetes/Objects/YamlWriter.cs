using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Store.Protocol;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Store.Kubernetes.Objects;

/// <summary>Writes a Kubernetes object as block-style YAML of bounded length.</summary>
public static class YamlWriter
{
    /// <summary>
    /// The length limit for CLI commands. Indentation and escapes can make the text 100 times larger than the value.
    /// </summary>
    public const int MaxLength = 16 << 20;

    /// <summary>
    /// The name under which a top-level items field is written. kubectl would treat the object as a list and apply the
    /// items instead, which lets the author of a custom resource act with the permissions of the user who applies it.
    /// </summary>
    const string RenamedItems = "items (renamed, because kubectl would apply them as objects)";

    static readonly SearchValues<char> PlainCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:-"
    );

    /// <summary>
    /// The words that YAML 1.1 does not parse as strings unless they are quoted. kubectl uses YAML 1.1.
    /// </summary>
    static readonly SearchValues<string> Keywords = SearchValues.Create(
        ["y", "n", "yes", "no", "on", "off", "true", "false", "null"],
        StringComparison.OrdinalIgnoreCase
    );

    // YAML emitter events are immutable. Sharing them keeps the memory use of a conversion within
    // YamlValue.MemoryBytes.
    static readonly MappingStart ObjectStart = new();
    static readonly MappingEnd ObjectEnd = new();
    static readonly SequenceStart ArrayStart = new(default, default, isImplicit: true, SequenceStyle.Block);
    static readonly SequenceEnd ArrayEnd = new();

    /// <summary>Returns null if the text would have more than <paramref name="maxLength"/> characters.</summary>
    public static string? Write(JsonObject root, int maxLength = MaxLength)
    {
        using var output = new BoundedOutput(maxLength);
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
                    emitter.Emit(Text(name == "items" && node.Parent is null ? RenamedItems : name));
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

    /// <summary>
    /// Creates a scalar for a string. The style is chosen here, because the emitter checks only YAML syntax and would
    /// not quote a string such as "true" or "1".
    /// </summary>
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

    /// <summary>
    /// Returns whether a string can use the literal block style, which makes embedded configuration files easier to
    /// read.
    /// </summary>
    static bool IsBlock(string text) =>
        text.Contains('\n', StringComparison.Ordinal)
        && !text.EndsWith("\n\n", StringComparison.Ordinal)
        && text[0] is not (' ' or '\n')
        && !text.Any(IsControl);

    static bool IsControl(char character) => character != '\n' && ControlCharacters.Contains(character);

    /// <summary>
    /// Stops the emitter at the length limit, and escapes the bidirectional override characters that the emitter
    /// considers printable. These characters occur only in double-quoted scalars.
    /// </summary>
    sealed class BoundedOutput(int maxLength) : TextWriter(CultureInfo.InvariantCulture)
    {
        readonly StringBuilder text = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (IsControl(value))
                text.Append(FormatProvider, $"\\u{(int)value:X4}");
            else
                text.Append(value);
            if (text.Length > maxLength)
                throw new InternalBufferOverflowException();
        }

        /// <summary>Writes a string without the array copy that the base method makes.</summary>
        public override void Write(string? value)
        {
            foreach (var character in value.AsSpan())
                Write(character);
        }

        public override string ToString() => text.ToString();
    }
}
