using Microsoft.AspNetCore.Http;

namespace Store.Net.Connections;

/// <summary>
/// Counts the requests on a connection, so that <see cref="ConnectionLimit"/> can find idle connections.
/// </summary>
public sealed class ConnectionActivity
{
    int running;
    int arriving;
    long usedAt = Environment.TickCount64;

    /// <summary>Requests whose message has not arrived, and streams whose caller was denied. Any client can keep these
    /// open indefinitely.</summary>
    public int Arriving => Volatile.Read(ref arriving);

    public bool IsIdleFor(TimeSpan time) =>
        Volatile.Read(ref running) <= Arriving
        && Environment.TickCount64 - Volatile.Read(ref usedAt) >= time.TotalMilliseconds;

    /// <summary>Restarts the idle time.</summary>
    public void Touch() => Volatile.Write(ref usedAt, Environment.TickCount64);

    /// <summary>A request begins.</summary>
    public void Begin() => Interlocked.Increment(ref running);

    /// <summary>So many more that have not come whole, or are not let in.</summary>
    public void Arrive(int requests) => Interlocked.Add(ref arriving, requests);

    public void End()
    {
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
