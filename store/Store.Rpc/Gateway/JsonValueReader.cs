using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;

namespace Store.Rpc.Gateway;

/// <param name="Bytes">Of one value.</param>
/// <param name="Time">For the first value since the request came, for each further one since its first byte.</param>
public readonly record struct JsonLimits(long Bytes, TimeSpan Time);

/// <summary>
/// JSON values, one after the other, as a client sends them; each is read when it is there, and no further. The cost is
/// linear in the bytes, in however small pieces they come.
/// </summary>
public sealed class JsonValueReader(PipeReader body, JsonLimits limits, TimeProvider time) : IDisposable
{
    static readonly JsonReaderOptions Options = new() { AllowMultipleValues = true };

    bool isFirst = true;
    FairLimiter.Permit memory;

    /// <summary>Where a long value waits for memory, which it has until the next one is asked for.</summary>
    public ClientLimiter Limiter { get; init; }

    /// <summary>Null at the end.</summary>
    /// <exception cref="FormatException">What comes next is no JSON.</exception>
    /// <exception cref="MessageTooLargeException">It is too long.</exception>
    /// <exception cref="TimeoutException">It does not come to its end.</exception>
    public async ValueTask<JsonDocument?> NextAsync(CancellationToken cancellationToken)
    {
        Dispose();
        var isHeld = false;
        var progress = new Progress();
        var started = 0L;
        ITimer? timer = null;
        try
        {
            while (true)
            {
                var reading = body.ReadAsync(cancellationToken);
                if (!reading.IsCompleted && timer is null && (isFirst || progress.Seen > 0))
                {
                    started = time.GetTimestamp();
                    timer = time.CreateTimer(CancelRead, body, limits.Time, Timeout.InfiniteTimeSpan);
                }
                var read = await reading;
                if (Take(read, ref progress, out var value))
                {
                    isFirst = false;
                    return value;
                }
                // A timer of the value before may have come too late.
                if (read.IsCanceled && timer is not null && time.GetElapsedTime(started) >= limits.Time)
                    throw new TimeoutException($"the request did not arrive within {limits.Time.TotalSeconds} s");
                if (isHeld || progress.Seen <= GrpcFrame.SmallMessageBytes)
                    continue;
                (memory, isHeld) = (await Limiter.AcquireAsync(cancellationToken, limits.Bytes), true);
                // The client could not hurry meanwhile.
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

    /// <summary>True with the next value, or with null when there is none.</summary>
    bool Take(ReadResult read, ref Progress progress, out JsonDocument? value)
    {
        var rest = read.Buffer;
        // Set before anything may throw: a reader that is left in the middle of a read costs the client its connection.
        var examined = rest.End;
        value = null;
        try
        {
            if ((progress.IsWorthParsing(rest) || read.IsCompleted) && TryRead(ref rest, read.IsCompleted, out value))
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
        // The reader looks at syntax alone, and texts that are none would fail where they are read.
        if (!Utf8.IsValid(JsonMarshal.GetRawUtf8Value(value.RootElement)))
            throw new FormatException("proto: syntax error: invalid UTF-8 in a string");
        buffer = buffer.Slice(reader.Position);
        return true;
    }

    /// <summary>Not only blanks.</summary>
    static bool HasValue(ReadOnlySequence<byte> buffer)
    {
        var rest = new SequenceReader<byte>(buffer);
        rest.AdvancePastAny((byte)' ', (byte)'\t', (byte)'\r', (byte)'\n');
        return !rest.End;
    }

    /// <summary>How much of the value that is on its way was looked at.</summary>
    struct Progress
    {
        JsonValueScanner end;
        long parsedAt;

        public long Seen { get; private set; }

        /// <summary>
        /// When the value is complete; and each time that twice as much is there as the last time, so that whoever
        /// sends nonsense hears of it although it has no end. All these attempts together read no more than twice the
        /// value.
        /// </summary>
        public bool IsWorthParsing(in ReadOnlySequence<byte> buffer)
        {
            var isComplete = false;
            foreach (var piece in buffer.Slice(Seen))
                if (isComplete = end.Passes(piece.Span))
                    break;
            Seen = buffer.Length;
            if (!isComplete && Seen < 2 * parsedAt)
                return false;
            parsedAt = Seen;
            return Seen > 0;
        }
    }
}

/// <summary>More than a request may have.</summary>
sealed class MessageTooLargeException : Exception;
