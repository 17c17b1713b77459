using System.Threading.Channels;

namespace Store.Api.Tenants;

/// <summary>
/// Runs the batches of all jobs one at a time, in arrival order, and pauses after each for twice as long as it took. A
/// client's request therefore waits for at most one batch, and jobs slow down when the cluster is busy.
/// </summary>
public sealed class BatchPacer(TimeProvider time)
{
    const int PauseFactor = 2;

    static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Holds an item while a batch is running. Waiting writers are served in order.</summary>
    readonly Channel<bool> turn = Channel.CreateBounded<bool>(1);

    public async Task<T> RunAsync<T>(Func<Task<T>> batch, CancellationToken cancellationToken)
    {
        await turn.Writer.WriteAsync(true, cancellationToken);
        try
        {
            var started = time.GetTimestamp();
            var result = await batch();
            var pause = time.GetElapsedTime(started) * PauseFactor;
            await Task.Delay(pause < MaxPause ? pause : MaxPause, time, CancellationToken.None);
            return result;
        }
        finally
        {
            turn.Reader.TryRead(out _);
        }
    }
}
