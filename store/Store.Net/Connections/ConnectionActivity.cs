using Microsoft.AspNetCore.Http;

namespace Store.Net.Connections;

/// <summary>
/// Counts the requests on a connection, so that <see cref="ConnectionLimit"/> can find idle connections.
/// </summary>
public sealed class ConnectionActivity
{
    int running;
    int partialRequests;
    long usedAt = Environment.TickCount64;

    /// <summary>
    /// The number of requests that have not been fully received, plus the number of open streams whose caller was
    /// denied access. Any client can keep such requests and streams open indefinitely, so they do not count as
    /// activity.
    /// </summary>
    public int PartialRequests => Volatile.Read(ref partialRequests);

    /// <summary>
    /// Whether the client has yet to authenticate. Its requests are then no activity, because anyone with enough
    /// addresses could keep all connections busy.
    /// </summary>
    public bool AwaitsLogin { get; set; }

    public bool IsIdleFor(TimeSpan time) =>
        (AwaitsLogin || Volatile.Read(ref running) <= PartialRequests)
        && Environment.TickCount64 - Volatile.Read(ref usedAt) >= time.TotalMilliseconds;

    /// <summary>Resets the idle timer.</summary>
    public void Touch() => Volatile.Write(ref usedAt, Environment.TickCount64);

    /// <summary>Records the start of a request.</summary>
    public void Begin() => Interlocked.Increment(ref running);

    /// <summary>Adds <paramref name="requests"/>, which may be negative, to <see cref="PartialRequests"/>.</summary>
    public void AddPartialRequests(int requests) => Interlocked.Add(ref partialRequests, requests);

    public void End()
    {
        if (!AwaitsLogin)
            Touch();
        Interlocked.Decrement(ref running);
    }

    public async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        Begin();
        try
        {
            await next(http);
        }
        finally
        {
            End();
        }
    }
}
