using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Gateway;

/// <summary>The limits on each JSON value in a request body.</summary>
/// <param name="Bytes">The maximum size of one value, in bytes.</param>
/// <param name="Time">
/// The time allowed for receiving a value. It is measured from the start of the request for the first value, and from
/// the value's first byte for later values.
/// </param>
public readonly record struct JsonLimits(long Bytes, TimeSpan Time)
{
    /// <summary>The maximum of <see cref="JsonValueReader.Tokens"/>.</summary>
    public long Tokens { get; init; } = long.MaxValue;
}

/// <summary>
/// Reads a sequence of JSON values from a client. Each value is returned as soon as it is complete, without reading
/// ahead. The cost is linear in the input size, even if the input arrives in very small chunks.
/// </summary>
public sealed class JsonValueReader(PipeReader body, JsonLimits limits, TimeProvider time) : IDisposable
{
    static readonly JsonReaderOptions Options = new() { AllowMultipleValues = true };

    bool isFirst = true;
    FairLimiter.Permit memory;

    /// <summary>
    /// The limiter that reserves memory for a large value. The permit is held until the next value is requested.
    /// </summary>
    public ClientLimiter Limiter { get; init; }

    /// <summary>The number of strings, brackets and commas in the latest value.</summary>
    public long Tokens { get; private set; }

    /// <summary>Reads the next value, or returns <c>null</c> at the end of the input.</summary>
    /// <exception cref="FormatException">The input is not valid JSON.</exception>
    /// <exception cref="MessageTooLargeException">The value exceeds the size limit.</exception>
    /// <exception cref="TimeoutException">The value was not received completely within the time limit.</exception>
    public async ValueTask<JsonDocument?> NextAsync(CancellationToken cancellationToken)
    {
        Dispose();
        var hasPermit = false;
        var scan = new ScanState();
        var started = 0L;
        ITimer? timer = null;
        try
        {
            while (true)
            {
                var reading = body.ReadAsync(cancellationToken);
                if (!reading.IsCompleted && timer is null && (isFirst || scan.ScannedBytes > 0))
                {
                    started = time.GetTimestamp();
                    timer = time.CreateTimer(CancelRead, body, limits.Time, Timeout.InfiniteTimeSpan);
                }
                var read = await reading;
                if (TryConsume(read, ref scan, out var value))
                {
                    isFirst = false;
                    return value;
                }
                // Check the elapsed time, because the timer of the previous value may have fired late and canceled this
                // read.
                if (read.IsCanceled && timer is not null && time.GetElapsedTime(started) >= limits.Time)
                    throw new TimeoutException($"the request did not arrive within {limits.Time.TotalSeconds} s");
                if (hasPermit || scan.ScannedBytes <= GrpcFrame.SmallMessageBytes)
                    continue;
                memory = await Limiter.AcquireAsync(cancellationToken, limits.Bytes);
                hasPermit = true;
                // Restart the timeout, because the client is not responsible for the time spent waiting for memory.
                started = time.GetTimestamp();
                timer?.Change(limits.Time, Timeout.InfiniteTimeSpan);
            }
        }
        finally
        {
            if (timer is not null)
                await timer.DisposeAsync();
        }
    }

    public void Dispose()
    {
        memory.Dispose();
        memory = default;
    }

    static void CancelRead(object? body) => ((PipeReader)body!).CancelPendingRead();

    /// <summary>
    /// Returns <c>true</c> if a complete value was parsed or the input has ended. At the end of the input,
    /// <paramref name="value"/> is <c>null</c>.
    /// </summary>
    bool TryConsume(ReadResult read, ref ScanState scan, out JsonDocument? value)
    {
        var rest = read.Buffer;
        // Set the examined position before running any code that can throw. A pipe read that is never completed would
        // break the client's connection.
        var examined = rest.End;
        value = null;
        try
        {
            var shouldParse = scan.ShouldParse(rest) || read.IsCompleted;
            Tokens = scan.Tokens;
            // Only transactions have that many.
            if (Tokens > limits.Tokens)
                throw new FormatException(StatusMapping.ToStatus(StoreError.TooManyOperations).Detail);
            if (shouldParse && TryRead(ref rest, read.IsCompleted, out value))
            {
                examined = rest.Start;
                return true;
            }

            if (rest.Length > limits.Bytes)
                throw new MessageTooLargeException();
            return read.IsCompleted;
        }
        finally
        {
            body.AdvanceTo(rest.Start, examined);
        }
    }

    bool TryRead(ref ReadOnlySequence<byte> buffer, bool isLast, out JsonDocument? value)
    {
        value = null;
        if (buffer.IsEmpty)
            return false;
        var reader = new Utf8JsonReader(buffer, isLast, new JsonReaderState(Options));
        try
        {
            if (isLast && !HasValue(buffer))
                return false;
            if (!JsonDocument.TryParseValue(ref reader, out value))
                return false;
        }
        catch (JsonException exception)
        {
            throw new FormatException("proto: syntax error: " + exception.Message, exception);
        }

        if (reader.BytesConsumed > limits.Bytes)
            throw new MessageTooLargeException();
        // Utf8JsonReader validates only the syntax, so an invalid UTF-8 string would otherwise fail later, when it is
        // read.
        if (!Utf8.IsValid(JsonMarshal.GetRawUtf8Value(value.RootElement)))
            throw new FormatException("proto: syntax error: invalid UTF-8 in a string");
        buffer = buffer.Slice(reader.Position);
        return true;
    }

    /// <summary>Returns whether the buffer contains anything other than whitespace.</summary>
    static bool HasValue(ReadOnlySequence<byte> buffer)
    {
        var rest = new SequenceReader<byte>(buffer);
        rest.AdvancePastAny((byte)' ', (byte)'\t', (byte)'\r', (byte)'\n');
        return !rest.End;
    }

    /// <summary>Tracks how much of a partially received value has been scanned.</summary>
    struct ScanState
    {
        JsonValueScanner scanner;
        long parsedAt;

        public long ScannedBytes { get; private set; }

        public readonly long Tokens => scanner.Tokens;

        /// <summary>
        /// Returns whether to try parsing the buffer. Parsing is attempted when the value is complete, and also each
        /// time the buffer doubles in size. The early attempts detect malformed input that never terminates. All
        /// attempts together read at most twice the size of the value.
        /// </summary>
        public bool ShouldParse(in ReadOnlySequence<byte> buffer)
        {
            var isComplete = false;
            foreach (var piece in buffer.Slice(ScannedBytes))
                if (isComplete = scanner.Scan(piece.Span))
                    break;
            ScannedBytes = buffer.Length;
            if (!isComplete && ScannedBytes < 2 * parsedAt)
                return false;
            parsedAt = ScannedBytes;
            return ScannedBytes > 0;
        }
    }
}

/// <summary>The exception that is thrown when a request exceeds the size limit.</summary>
sealed class MessageTooLargeException : Exception;
