using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Store.Protocol;

namespace Store.Telemetry.Logging;

/// <summary>
/// Formats one log line as etcd's logger does:
/// {"level":"info","ts":"2026-01-31T12:00:00.000000+0100","caller":"Store/Ready","msg":"...",fields...}. The console
/// format separates the same parts with tabs and ends with the fields as one JSON object.
/// </summary>
/// <param name="Caller">The logger category and the event name. Unlike a source position, this value is stable.</param>
/// <param name="State">The fields, as a list of key-value pairs.</param>
public readonly record struct LogEntry(
    string Caller,
    LogLevel Level,
    string Message,
    object? State,
    Exception? Exception = null
)
{
    /// <summary>
    /// The length at which text is truncated. Fields and exceptions can contain megabytes of client input.
    /// </summary>
    const int MaxTextLength = 16 << 10;

    static readonly JsonWriterOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    IEnumerable<KeyValuePair<string, object?>> Fields =>
        State is IReadOnlyList<KeyValuePair<string, object?>> fields
            ? fields.Where(f => f.Key != "{OriginalFormat}")
            : [];

    string LevelName =>
        Level switch
        {
            LogLevel.Trace or LogLevel.Debug => "debug",
            LogLevel.Information => "info",
            LogLevel.Warning => "warn",
            LogLevel.Error => "error",
            _ => "fatal",
        };

    /// <summary>
    /// Formats a time as etcd does, with the suffix "Z" for UTC and an offset such as "+0100" otherwise.
    /// </summary>
    public static string FormatTime(DateTimeOffset time) =>
        time.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff")
        + (time.Offset == TimeSpan.Zero ? "Z" : time.ToString("zzz").Replace(":", "", StringComparison.Ordinal));

    public ReadOnlyMemory<byte> ToLine(DateTimeOffset now, bool asJson)
    {
        var line = new ArrayBufferWriter<byte>(256);
        if (asJson)
            WriteJson(line, FormatTime(now));
        else
            WriteConsole(line, FormatTime(now));
        line.Write("\n"u8);
        return line.WrittenMemory;
    }

    void WriteJson(IBufferWriter<byte> line, string now)
    {
        using var writer = new Utf8JsonWriter(line, Json);
        writer.WriteStartObject();
        writer.WriteString("level", LevelName);
        writer.WriteString("ts", now);
        writer.WriteString("caller", Caller);
        writer.WriteString("msg", Truncate(Message));
        WriteFields(writer);
        writer.WriteEndObject();
    }

    void WriteConsole(IBufferWriter<byte> line, string now)
    {
        // Escape control characters so that client input cannot forge log lines or control the reader's terminal.
        Encoding.UTF8.GetBytes($"{now}\t{LevelName}\t{Caller}\t{ControlCharacters.Escape(Truncate(Message))}", line);
        if (Exception is null && !Fields.Any())
            return;
        var fields = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(fields, Json with { Indented = true, IndentSize = 0, NewLine = "\n" }))
        {
            writer.WriteStartObject();
            WriteFields(writer);
            writer.WriteEndObject();
        }

        // Match Go's output, which has a space after each comma. Newlines within JSON strings are escaped, so this
        // replacement does not affect them.
        var text = Encoding.UTF8.GetString(fields.WrittenSpan);
        text = text.Replace(",\n", ", ", StringComparison.Ordinal).Replace("\n", "", StringComparison.Ordinal);
        Encoding.UTF8.GetBytes("\t" + text, line);
    }

    void WriteFields(Utf8JsonWriter writer)
    {
        foreach (var (name, value) in Fields)
        {
            writer.WritePropertyName(KebabCase(name));
            switch (value)
            {
                case null:
                    writer.WriteNullValue();
                    break;
                case bool flag:
                    writer.WriteBooleanValue(flag);
                    break;
                case int number:
                    writer.WriteNumberValue(number);
                    break;
                case long number:
                    writer.WriteNumberValue(number);
                    break;
                case ulong number:
                    writer.WriteNumberValue(number);
                    break;
                case double number:
                    writer.WriteNumberValue(number);
                    break;
                case IEnumerable<string> list:
                    writer.WriteStartArray();
                    foreach (var item in list)
                        writer.WriteStringValue(Truncate(item));
                    writer.WriteEndArray();
                    break;
                default:
                    writer.WriteStringValue(Truncate(value.ToString() ?? ""));
                    break;
            }
        }

        if (Exception is not null)
            writer.WriteString("error", Truncate(Exception.ToString()));
    }

    static string Truncate(string text) => text.Length > MaxTextLength ? text[..MaxTextLength] + "..." : text;

    /// <summary>Converts a name such as dataDir to data-dir, which is etcd's convention for field names.</summary>
    static string KebabCase(string name) =>
        string.Concat(name.Select((c, i) => (char.IsUpper(c) && i > 0 ? "-" : "") + char.ToLowerInvariant(c)));
}
