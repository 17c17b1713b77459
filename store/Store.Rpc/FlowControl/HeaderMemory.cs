using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Accounts for the headers of a request, which Kestrel can keep long after the request has completed.
/// </summary>
public static class HeaderMemory
{
    /// <summary>The maximum size of all headers, which leaves room for the cookies of a proxy.</summary>
    public const int MaxBytes = 16 << 10;

    /// <summary>The memory for headers that <see cref="ConnectionMemory.CallBytes"/> includes.</summary>
    const int UsualBytes = 2 << 10;

    const int BytesPerHeader = 64;

    /// <summary>How long Kestrel keeps a completed stream that its client has not closed.</summary>
    static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(5);

    /// <summary>How long after its message an ordinary client may end the request.</summary>
    static readonly TimeSpan EndOfRequestDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the additional bytes to charge while the request runs, and handles the time after it.</summary>
    internal static long Track(HttpContext http)
    {
        var bytes = ExcessBytes(http.Request);
        if (bytes > 0 || IsUnfinished(http))
            http.Response.OnCompleted(static http => CompleteAsync((HttpContext)http), http);
        return bytes;
    }

    static long ExcessBytes(HttpRequest request)
    {
        // The target is kept both as it was sent and in its parts.
        long bytes = 2 * sizeof(char) * ((request.Path.Value?.Length ?? 0) + (request.QueryString.Value?.Length ?? 0));
        foreach (var (name, values) in request.Headers)
        {
            foreach (var value in values)
                bytes += BytesPerHeader + sizeof(char) * (name.Length + (value?.Length ?? 0));
        }
        return Math.Max(0, bytes - UsualBytes);
    }

    static bool IsUnfinished(HttpContext http) =>
        http.Features.Get<IHttpRequestTrailersFeature>() is { Available: false }
        && HttpProtocol.IsHttp2(http.Request.Protocol);

    static async Task CompleteAsync(HttpContext http)
    {
        // Kestrel pools streams with their headers, even if the collection is cleared as a whole.
        if (ExcessBytes(http.Request) > 0)
        {
            foreach (var name in http.Request.Headers.Keys.ToList())
                http.Request.Headers.Remove(name);
        }
        if (!IsUnfinished(http) || http.RequestAborted.IsCancellationRequested)
            return;
        var charge = MemoryCharge.Add(http, ConnectionMemory.CallBytes / 2 + ExcessBytes(http.Request));
        // The data of a rejected call must be discarded without delay.
        if (!http.Response.Headers.ContainsKey("grpc-status"))
            await Task.Delay(EndOfRequestDelay);
        _ = ReleaseAsync(charge, IsUnfinished(http) ? DrainTime : TimeSpan.Zero);
    }

    static async Task ReleaseAsync(MemoryCharge charge, TimeSpan delay)
    {
        using (charge)
            await Task.Delay(delay);
    }
}
