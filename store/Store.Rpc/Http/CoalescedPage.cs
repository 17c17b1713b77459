using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;

namespace Store.Rpc.Http;

/// <summary>
/// Renders an expensive page once for all requests that are waiting for it. Rendering it hundreds of times concurrently
/// would starve the Raft loop and cause the leader to lose leadership.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The limiter holds no resources and lives as long as the process."
)]
sealed class CoalescedPage(Func<ReadOnlyMemory<byte>> render)
{
    readonly ConcurrencyLimiter limiter = new(
        new ConcurrencyLimiterOptions { PermitLimit = 1, QueueLimit = int.MaxValue }
    );
    ReadOnlyMemory<byte>? last;

    /// <summary>The number of renders that have started.</summary>
    long rendersStarted;

    public async Task<ReadOnlyMemory<byte>> GetAsync(CancellationToken cancellationToken)
    {
        var before = Volatile.Read(ref rendersStarted);
        using var lease = await limiter.AcquireAsync(1, cancellationToken);
        // Reuse the page if rendering started after this request arrived, because the page then contains no data that
        // is older than the request.
        if (rendersStarted > before && last is { } page)
            return page;
        Volatile.Write(ref rendersStarted, rendersStarted + 1);
        // Release the previous page so that two pages are not in memory at the same time.
        last = null;
        var rendered = render();
        last = rendered;
        return rendered;
    }
}
