using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Tls;

namespace Store.Server;

/// <summary>
/// One line a message, in the form of etcd's logger:
/// {"level":"info","ts":"2026-01-31T12:00:00.000000+0100","caller":"Store/Ready","msg":"...",fields...}.
/// The caller is the logger and the name that the line has in the code (`Log.Ready`): it stays when lines of code move.
/// The console form has the same parts, tab-separated, and the fields at its end as one JSON object.
/// </summary>
sealed class EtcdLoggerProvider(ImmutableArray<LogOutput> outputs, LogOptions options, TimeProvider time)
    : ILoggerProvider
{
    /// <summary>Of a field or an exception. Some hold what a client has sent, which can be megabytes.</summary>
    const int TextMax = 16 << 10;

    /// <summary>The bound of each output's queue: several thousand typical lines.</summary>
    const int QueuedBytesMax = 1 << 20;

    static readonly JsonWriterOptions Json = new()
    {
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    readonly ConcurrentDictionary<string, ILogger> loggers = new(StringComparer.Ordinal);
    readonly TokenBucket connectionErrors = TokenBucket.ForLogLines(time);
    readonly Lock gate = new();
    bool disposed;

    /// <summary>Opens the configured outputs. Each has its own queue, so logging never blocks the caller, and a blocked
    /// output does not affect the others.</summary>
    /// <exception cref="ConfigurationException">A file cannot be written.</exception>
    public static EtcdLoggerProvider Open(LogOptions options, TimeProvider time)
    {
        var outputs = options.Outputs.Select(name => LogOutput.Named(name, options.Rotation, time)).ToList();
        return new([.. outputs.Select(Queue)], options, time);

        LogOutput Queue(LogOutput output) => new QueuedOutput(output, QueuedBytesMax, LogMetrics.LinesDropped, Notice);

        ReadOnlyMemory<byte> Notice(long dropped)
        {
            const string message = "dropped log lines because the log output was blocked or failing";
            KeyValuePair<string, object?>[] fields = [new("dropped", dropped)];
            return Format(options, time, "Store/LogLinesDropped", LogLevel.Warning, message, fields, null);
        }
    }

    /// <inheritdoc cref="LogOutput.Flush"/>
    public void Flush()
    {
        foreach (var output in outputs)
            output.Flush();
    }

    public ILogger CreateLogger(string categoryName) => loggers.GetOrAdd(categoryName, name => new Logger(this, name));

    public void Dispose()
    {
        lock (gate)
        {
            if (disposed)
                return;
            disposed = true;
        }
        foreach (var output in outputs)
            output.Dispose();
    }

    /// <summary>As etcd writes times: with "Z" at the end for UTC, else with an offset such as "+0100".</summary>
    public static string TextOf(DateTimeOffset moment) =>
        moment.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff")
        + (moment.Offset == TimeSpan.Zero ? "Z" : moment.ToString("zzz").Replace(":", "", StringComparison.Ordinal));

    void Write(string caller, LogLevel level, string message, object? state, Exception? exception)
    {
        var line = Format(options, time, caller, level, message, state, exception);
        lock (gate)
        {
            if (disposed)
                return;
            foreach (var output in outputs)
                output.TryWrite(line.Span);
        }
    }

    static ReadOnlyMemory<byte> Format(
        LogOptions options,
        TimeProvider time,
        string caller,
        LogLevel level,
        string message,
        object? state,
        Exception? exception
    )
    {
        var line = new ArrayBufferWriter<byte>(256);
        var now = TextOf(time.GetLocalNow());
        message = Shorten(message);
        if (options.Json)
            WriteJson(line, now, caller, level, message, state, exception);
        else
            WriteConsole(line, now, caller, level, message, state, exception);
        line.Write("\n"u8);
        return line.WrittenMemory;
    }

    static void WriteJson(
        IBufferWriter<byte> line,
        string now,
        string caller,
        LogLevel level,
        string message,
        object? state,
        Exception? exception
    )
    {
        using var writer = new Utf8JsonWriter(line, Json);
        writer.WriteStartObject();
        writer.WriteString("level", NameOf(level));
        writer.WriteString("ts", now);
        writer.WriteString("caller", caller);
        writer.WriteString("msg", message);
        WriteFields(writer, state, exception);
        writer.WriteEndObject();
    }

    static void WriteFields(Utf8JsonWriter writer, object? state, Exception? exception)
    {
        foreach (var (name, value) in FieldsOf(state))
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
                        writer.WriteStringValue(Shorten(item));
                    writer.WriteEndArray();
                    break;
                default:
                    writer.WriteStringValue(Shorten(value.ToString()));
                    break;
            }
        }

        if (exception is not null)
            writer.WriteString("error", Shorten(exception.ToString()));
    }

    static void WriteConsole(
        IBufferWriter<byte> line,
        string now,
        string caller,
        LogLevel level,
        string message,
        object? state,
        Exception? exception
    )
    {
        Encoding.UTF8.GetBytes($"{now}\t{NameOf(level)}\t{caller}\t{Legible(message)}", line);
        if (exception is null && !FieldsOf(state).Any())
            return;
        var fields = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(fields, Json with { Indented = true, IndentSize = 0, NewLine = "\n" }))
        {
            writer.WriteStartObject();
            WriteFields(writer, state, exception);
            writer.WriteEndObject();
        }

        // Those between the fields: within a text they are escaped. Go has a blank behind each comma.
        var text = Encoding.UTF8.GetString(fields.WrittenSpan);
        text = text.Replace(",\n", ", ", StringComparison.Ordinal).Replace("\n", "", StringComparison.Ordinal);
        Encoding.UTF8.GetBytes("\t" + text, line);
    }

    /// <summary>Whoever chooses a name in it could else write lines of their own, and speak to the reader's
    /// terminal.</summary>
    static string Legible(string text) =>
        text.Any(char.IsControl)
            ? string.Concat(text.Select(c => char.IsControl(c) ? $"\\u{(int)c:x4}" : c.ToString()))
            : text;

    static string Shorten(string? text) => AuditedRequest.Shorten(text ?? "", TextMax);

    static IEnumerable<KeyValuePair<string, object?>> FieldsOf(object? state) =>
        state is IReadOnlyList<KeyValuePair<string, object?>> fields
            ? fields.Where(f => f.Key != "{OriginalFormat}")
            : [];

    static string NameOf(LogLevel level) =>
        level switch
        {
            LogLevel.Trace or LogLevel.Debug => "debug",
            LogLevel.Information => "info",
            LogLevel.Warning => "warn",
            LogLevel.Error => "error",
            _ => "fatal",
        };

    /// <summary>dataDir is data-dir, as etcd writes its fields.</summary>
    static string KebabCase(string name)
    {
        var text = new StringBuilder(name.Length + 4);
        foreach (var c in name)
            _ =
                char.IsUpper(c) && text.Length > 0
                    ? text.Append('-').Append(char.ToLowerInvariant(c))
                    : text.Append(char.ToLowerInvariant(c));
        return text.ToString();
    }

    /// <summary>Some malformed input, such as the HPACK index 0, makes Kestrel's own parsers throw. It closes that
    /// connection and warns. Any client can cause this, so the line has no stack trace and is rate-limited.</summary>
    void WriteConnectionError(string caller, string message, Exception exception)
    {
        if (!connectionErrors.TryAcquire(out var suppressed))
            return;
        KeyValuePair<string, object?>[] fields = [new("error", exception.Message), new("suppressed", suppressed)];
        Write(caller, LogLevel.Warning, message, fields, exception: null);
    }

    sealed class Logger(EtcdLoggerProvider lines, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= lines.Threshold(category) && logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (!IsEnabled(logLevel))
                return;
            if (
                category == "Microsoft.AspNetCore.Server.Kestrel"
                && logLevel == LogLevel.Warning
                && exception is not null
            )
                lines.WriteConnectionError(category, formatter(state, exception), exception);
            else
                lines.Write(
                    eventId.Name is { } name ? $"{category}/{name}" : category,
                    logLevel,
                    formatter(state, exception),
                    state,
                    exception
                );
        }
    }

    /// <summary>
    /// The web server's own voice counts from warnings on: a line for each request would drown ours. gRPC's does not
    /// count, for it tells, with a stack trace, of every message of a client that cannot be read;
    /// <see cref="StreamFaults"/> says what is ours.
    /// </summary>
    LogLevel Threshold(string category) =>
        category.StartsWith("Grpc.", StringComparison.Ordinal) ? LogLevel.Critical
        : category.StartsWith("Microsoft.", StringComparison.Ordinal) && options.Level < LogLevel.Warning
            ? LogLevel.Warning
        : options.Level;
}
