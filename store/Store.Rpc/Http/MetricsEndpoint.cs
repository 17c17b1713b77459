using System.Buffers;
using System.IO.Compression;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Http;

/// <summary>GET /metrics.</summary>
public static class MetricsEndpoint
{
    const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    static readonly CoalescedPage Plain = new(Write),
        Packed = new(() => Pack(Write()));

    static readonly Counter Running = MetricRegistry.Gauge(
        "promhttp_metric_handler_requests_in_flight",
        "Current number of scrapes being served."
    );
    static readonly Counter Served = new();

    static MetricsEndpoint() =>
        MetricRegistry.Add(
            "promhttp_metric_handler_requests_total",
            "counter",
            "Total number of scrapes by HTTP status code.",
            () => [new("code=\"200\"", Served.Value), new("code=\"500\"", 0), new("code=\"503\"", 0)]
        );

    /// <summary>A connection feature that allows one scrape at a time. An HTTP/2 client could otherwise request
    /// thousands of pages and read none.</summary>
    public sealed class Reader
    {
        public ConcurrencyLimiter Scrapes { get; } = new(new() { PermitLimit = 1, QueueLimit = int.MaxValue });
    }

    public static async Task ServeAsync(HttpContext http)
    {
        using var turn = await http.Features.GetRequiredFeature<Reader>().Scrapes.AcquireAsync(1, http.RequestAborted);
        Running.Add(1);
        try
        {
            var page = Plain;
            if (http.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase))
            {
                http.Response.Headers.ContentEncoding = "gzip";
                page = Packed;
            }

            var body = await page.GetAsync(http.RequestAborted);
            Served.Add();
            await PlainResponse.WriteAsync(http, StatusCodes.Status200OK, ContentType, body);
        }
        finally
        {
            Running.Add(-1);
        }
    }

    static ReadOnlyMemory<byte> Write()
    {
        var text = new ArrayBufferWriter<byte>(256 << 10);
        MetricRegistry.Write(text);
        return text.WrittenMemory;
    }

    static byte[] Pack(ReadOnlyMemory<byte> text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write(text.Span);
        return packed.ToArray();
    }
}
