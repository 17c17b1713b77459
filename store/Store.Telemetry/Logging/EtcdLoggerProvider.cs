using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Telemetry.Throttling;

namespace Store.Telemetry.Logging;

/// <summary>Writes each log message as a <see cref="LogEntry"/> to the configured outputs.</summary>
public sealed class EtcdLoggerProvider(ImmutableArray<LogOutput> outputs, LogOptions options, TimeProvider time)
    : ILoggerProvider
{
    /// <summary>The size limit of each output's queue, which is enough for several thousand typical lines.</summary>
    const int MaxQueuedBytes = 1 << 20;

    const string KestrelCategory = "Microsoft.AspNetCore.Server.Kestrel";

    readonly TokenBucket connectionErrors = TokenBucket.ForLogLines(time);
    readonly Lock gate = new();
    bool disposed;

    /// <summary>Opens the configured outputs. Each has its own queue, so logging never blocks the caller, and a blocked
    /// output does not affect the others.</summary>
    /// <exception cref="ConfigurationException">A file cannot be written.</exception>
    public static EtcdLoggerProvider Open(LogOptions options, TimeProvider time)
    {
        var outputs = options.Outputs.Select(name => LogOutput.Create(name, options.Rotation, time)).ToList();
        return new([.. outputs.Select(Queue)], options, time);

        LogOutput Queue(LogOutput output) => new QueuedOutput(output, MaxQueuedBytes, LogMetrics.LinesDropped, Notice);

        ReadOnlyMemory<byte> Notice(long dropped)
        {
            const string message = "dropped log lines because the log output was blocked or failing";
            KeyValuePair<string, object?>[] fields = [new("dropped", dropped)];
            return new LogEntry("Store/LogLinesDropped", LogLevel.Warning, message, fields).ToLine(
                time.GetLocalNow(),
                options.Json
            );
        }
    }

    /// <inheritdoc cref="LogOutput.Flush"/>
    public void Flush()
    {
        foreach (var output in outputs)
            output.Flush();
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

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

    void Write(LogEntry entry)
    {
        var line = entry.ToLine(time.GetLocalNow(), options.Json);
        lock (gate)
        {
            if (disposed)
                return;
            foreach (var output in outputs)
                output.TryWrite(line.Span);
        }
    }

    /// <summary>
    /// Logs a Kestrel connection error. Some malformed input, such as HPACK index 0, makes Kestrel's parsers throw,
    /// after which Kestrel closes the connection and logs a warning. Any client can trigger this, so the message is
    /// rate-limited and has no stack trace.
    /// </summary>
    void WriteConnectionError(string message, Exception exception)
    {
        if (!connectionErrors.TryAcquire(out var suppressed))
            return;
        KeyValuePair<string, object?>[] fields = [new("error", exception.Message), new("suppressed", suppressed)];
        Write(new(KestrelCategory, LogLevel.Warning, message, fields));
    }

    sealed class Logger(EtcdLoggerProvider provider, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) =>
            logLevel >= provider.Threshold(category) && logLevel != LogLevel.None;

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
            var message = formatter(state, exception);
            var caller = eventId.Name is { } name ? $"{category}/{name}" : category;
            if (category == KestrelCategory && logLevel == LogLevel.Warning && exception is not null)
                provider.WriteConnectionError(message, exception);
            else
                provider.Write(new(caller, logLevel, message, state, exception));
        }
    }

    /// <summary>
    /// Returns the minimum log level of a category. Kestrel is limited to Warning, because it logs every request at
    /// lower levels. gRPC logging is restricted because it includes a stack trace for every malformed client message,
    /// and the request pipeline already logs server-side failures.
    /// </summary>
    LogLevel Threshold(string category) =>
        category.StartsWith("Grpc.", StringComparison.Ordinal) ? LogLevel.Critical
        : category.StartsWith("Microsoft.", StringComparison.Ordinal) && options.Level < LogLevel.Warning
            ? LogLevel.Warning
        : options.Level;
}
