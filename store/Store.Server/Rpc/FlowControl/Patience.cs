using System.IO.Pipelines;

namespace Store.Server;

/// <summary>How long a client may take for the next piece of an answer. Its memory, and the state that it is read from,
/// are held meanwhile.</summary>
readonly record struct Patience(TimeSpan Time, TimeProvider Clock)
{
    const int PieceBytes = 64 << 10;

    /// <summary>What the answer holds a part of. While nobody waits for that its client may pause for as long as it
    /// likes. Null: it may not.</summary>
    public Admission? Held { get; init; }

    /// <summary>False when the client is gone.</summary>
    /// <exception cref="NotTakenException">It did not take the answer in time.</exception>
    public ValueTask<bool> FlushAsync(PipeWriter writer, CancellationToken cancellationToken = default) =>
        TakenAsync(writer.FlushAsync(cancellationToken));

    /// <summary>Writes all of it in pieces: a slow client shows with each that it still reads. False when the client is
    /// gone.</summary>
    /// <exception cref="NotTakenException">It did not take a piece in time.</exception>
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
    /// <exception cref="NotTakenException">The client did not take it in time.</exception>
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
                AdmissionMetrics.GivenUp.Add();
                throw new NotTakenException($"the client has not taken its answer for {Time.TotalSeconds} s");
            }
        }
    }
}

/// <summary>What lies there of the answer goes only with its stream: whoever has one ends it.</summary>
sealed class NotTakenException(string message) : OperationCanceledException(message);
