using Microsoft.AspNetCore.Http;

namespace Store.Server;

/// <summary>What a connection is used for.</summary>
sealed class ConnectionUse
{
    int running;
    int arriving;
    long usedAt = Environment.TickCount64;

    /// <summary>Of the requests that are served, those that have begun without their message, and streams whose caller
    /// was not let in. Anybody can have some on each connection, for ever.</summary>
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
