using System.IO.Pipelines;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Limits how long a client may take to read the next part of a response, which holds memory and a view of the state
/// meanwhile.
/// </summary>
public readonly record struct SendTimeout(TimeSpan Time, TimeProvider Clock)
{
    const int PieceBytes = 64 << 10;

    /// <summary>What the answer holds a part of. While nobody waits for that its client may pause for as long as it
    /// likes. Null: it may not.</summary>
    public FairLimiter? Held { get; init; }

    /// <summary>False when the client is gone.</summary>
    /// <exception cref="SendTimeoutException">It did not take the answer in time.</exception>
    public ValueTask<bool> FlushAsync(PipeWriter writer, CancellationToken cancellationToken = default) =>
        TakenAsync(writer.FlushAsync(cancellationToken));

    /// <summary>Writes all of it in pieces: a slow client shows with each that it still reads. False when the client is
    /// gone.</summary>
    /// <exception cref="SendTimeoutException">It did not take a piece in time.</exception>
    public async ValueTask<bool> WriteAsync(
        PipeWriter writer,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancellationToken
    )
    {
        for (; bytes.Length > PieceBytes; bytes = bytes[PieceBytes..])
            if (!await TakenAsync(writer.WriteAsync(bytes[..PieceBytes], cancellationToken)))
                return false;
        return await TakenAsync(writer.WriteAsync(bytes, cancellationToken));
    }

    /// <summary>Of a message on a stream.</summary>
    /// <exception cref="SendTimeoutException">The client did not take it in time.</exception>
    public async Task SendAsync(Task write)
    {
        if (!write.IsCompletedSuccessfully)
            await WaitAsync(write);
    }

    ValueTask<bool> TakenAsync(ValueTask<FlushResult> flush) =>
        flush.IsCompletedSuccessfully ? new(!flush.Result.IsCompleted) : WaitAsync(flush);

    async ValueTask<bool> WaitAsync(ValueTask<FlushResult> flush)
    {
        var task = flush.AsTask();
        await WaitAsync(task);
        return !(await task).IsCompleted;
    }

    async Task WaitAsync(Task taken)
    {
        while (true)
        {
            try
            {
                await taken.WaitAsync(Time, Clock);
                return;
            }
            catch (TimeoutException) when (Held is { Waiting: 0 })
            {
                // Nobody needs it.
            }
            catch (TimeoutException)
            {
                FlowControlMetrics.ResponsesAborted.Add();
                throw new SendTimeoutException($"the client has not taken its answer for {Time.TotalSeconds} s");
            }
        }
    }
}

/// <summary>
/// The client did not read a response in time. The handler must abort the stream to free the buffered data.
/// </summary>
public sealed class SendTimeoutException(string message) : OperationCanceledException(message);
