using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Limits how long a client may take to read the next part of a response. An unread response retains memory and a view
/// of the state.
/// </summary>
public readonly record struct SendTimeout(TimeSpan Time, TimeProvider Clock)
{
    const int ChunkBytes = 64 << 10;

    /// <summary>
    /// Returns whether the unread response harms no other request, in which case the timeout starts again. If this
    /// property is <c>null</c>, the timeout always applies.
    /// </summary>
    public Func<bool>? CanWait { get; init; }

    /// <summary>The request to check for a disconnect after each flush, for callers that pass no token.</summary>
    /// <remarks>
    /// Kestrel completes every flush of an aborted HTTP/2 stream at once and successfully. Without this check, a large
    /// response would be encoded to its end without ever yielding its thread.
    /// </remarks>
    public HttpContext? Request { get; init; }

    /// <summary>Returns a timeout that applies only while other requests are waiting for the limiter.</summary>
    public SendTimeout WhileContended(FairLimiter limiter) => this with { CanWait = () => limiter.Waiting == 0 };

    /// <summary>Flushes the writer. Returns <c>false</c> if the client has disconnected.</summary>
    /// <exception cref="SendTimeoutException">The client did not read the data in time.</exception>
    public ValueTask<bool> FlushAsync(PipeWriter writer, CancellationToken cancellationToken = default) =>
        CompleteFlushAsync(writer.FlushAsync(cancellationToken));

    /// <summary>
    /// Writes the data in chunks and restarts the timeout for each chunk, so that a slow client that is still reading
    /// does not time out. Returns <c>false</c> if the client has disconnected.
    /// </summary>
    /// <exception cref="SendTimeoutException">The client did not read a chunk in time.</exception>
    public async ValueTask<bool> WriteAsync(
        PipeWriter writer,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancellationToken
    )
    {
        for (; bytes.Length > ChunkBytes; bytes = bytes[ChunkBytes..])
            if (!await CompleteFlushAsync(writer.WriteAsync(bytes[..ChunkBytes], cancellationToken)))
                return false;
        return await CompleteFlushAsync(writer.WriteAsync(bytes, cancellationToken));
    }

    /// <summary>Waits for the write of a stream message to complete.</summary>
    /// <exception cref="SendTimeoutException">The client did not read the message in time.</exception>
    public async Task SendAsync(Task write)
    {
        if (!write.IsCompletedSuccessfully)
            await WaitAsync(write);
    }

    ValueTask<bool> CompleteFlushAsync(ValueTask<FlushResult> flush) =>
        flush.IsCompletedSuccessfully ? new(IsConnected(flush.Result)) : WaitAsync(flush);

    async ValueTask<bool> WaitAsync(ValueTask<FlushResult> flush)
    {
        var task = flush.AsTask();
        await WaitAsync(task);
        return IsConnected(await task);
    }

    bool IsConnected(FlushResult flushed) =>
        !flushed.IsCompleted && Request is not { RequestAborted.IsCancellationRequested: true };

    async Task WaitAsync(Task write)
    {
        while (true)
        {
            try
            {
                await write.WaitAsync(Time, Clock);
                return;
            }
            catch (TimeoutException) when (CanWait?.Invoke() == true)
            {
                // Keep waiting.
            }
            catch (TimeoutException)
            {
                FlowControlMetrics.ResponsesAborted.Add();
                throw new SendTimeoutException($"the client did not read the response within {Time.TotalSeconds} s");
            }
        }
    }
}

/// <summary>
/// The exception that is thrown when a client does not read a response in time. The handler must abort the stream to
/// free the buffered data.
/// </summary>
public sealed class SendTimeoutException(string message) : OperationCanceledException(message);
