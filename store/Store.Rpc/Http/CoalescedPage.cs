using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;

namespace Store.Rpc.Http;

/// <summary>
/// Renders an expensive page once for all requests that are waiting for it. Hundreds of concurrent renderings would
/// starve the Raft loop and cost the leader its leadership.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The limiter holds no resource, and lives as long as the process."
)]
sealed class CoalescedPage(Func<ReadOnlyMemory<byte>> make)
{
    readonly ConcurrencyLimiter turns = new(new() { PermitLimit = 1, QueueLimit = int.MaxValue });
    ReadOnlyMemory<byte>? last;

    /// <summary>How many pages were begun.</summary>
    long begun;

    public async Task<ReadOnlyMemory<byte>> GetAsync(CancellationToken cancellationToken)
    {
        var before = Volatile.Read(ref begun);
        using var turn = await turns.AcquireAsync(1, cancellationToken);
        // Begun after this caller had asked: nothing on it is older than the question.
        if (begun > before && last is { } page)
            return page;
        Volatile.Write(ref begun, begun + 1);
        // Not beside the next one.
        last = null;
        var made = make();
        last = made;
        return made;
    }
}
