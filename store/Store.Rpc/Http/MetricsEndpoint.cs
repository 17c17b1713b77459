using System.Buffers;
using System.IO.Compression;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Http;

/// <summary>Serves <c>GET /metrics</c>.</summary>
public static class MetricsEndpoint
{
    const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    static readonly CoalescedPage Plain = new(Write),
        Compressed = new(() => Compress(Write()));

    static readonly Counter ScrapesInFlight = MetricRegistry.Gauge(
        "promhttp_metric_handler_requests_in_flight",
        "Current number of scrapes being served."
    );
    static readonly Counter ScrapesServed = new();

    static MetricsEndpoint() =>
        MetricRegistry.Add(
            "promhttp_metric_handler_requests_total",
            "counter",
            "Total number of scrapes by HTTP status code.",
            () => [new("code=\"200\"", ScrapesServed.Value), new("code=\"500\"", 0), new("code=\"503\"", 0)]
        );

    /// <summary>
    /// A connection feature that allows one scrape at a time. Otherwise, an HTTP/2 client could request thousands of
    /// responses without reading any of them.
    /// </summary>
    public sealed class ScrapeLimiter
    {
        public ConcurrencyLimiter Scrapes { get; } =
            new(new ConcurrencyLimiterOptions { PermitLimit = 1, QueueLimit = int.MaxValue });
    }

    public static async Task ServeAsync(HttpContext http)
    {
        using var lease = await http
            .Features.GetRequiredFeature<ScrapeLimiter>()
            .Scrapes.AcquireAsync(1, http.RequestAborted);
        ScrapesInFlight.Add(1);
        try
        {
            var page = Plain;
            if (http.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase))
            {
                http.Response.Headers.ContentEncoding = "gzip";
                page = Compressed;
            }

            var body = await page.GetAsync(http.RequestAborted);
            ScrapesServed.Add();
            await PlainResponse.WriteAsync(http, StatusCodes.Status200OK, ContentType, body);
        }
        finally
        {
            ScrapesInFlight.Add(-1);
        }
    }

    static ReadOnlyMemory<byte> Write()
    {
        var text = new ArrayBufferWriter<byte>(256 << 10);
        MetricRegistry.Write(text);
        return text.WrittenMemory;
    }

    static byte[] Compress(ReadOnlyMemory<byte> text)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(text.Span);
        return compressed.ToArray();
    }
}
