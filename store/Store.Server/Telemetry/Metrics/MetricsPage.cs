using System.Buffers;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Store.Server;

/// <summary>GET /metrics.</summary>
static class MetricsPage
{
    const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>One page at a time for each connection: HTTP/2 could ask for thousands at once, and read
    /// none.</summary>
    static readonly Admission Pages = new(new(1, 1, long.MaxValue, 0), TimeProvider.System);

    static readonly SharedPage Plain = new(Write),
        Packed = new(() => Pack(Write()));

    static readonly Tally Served = new();
    static int running;

    /// <summary>Before anything is measured: whatever has a name stands on the page from the start.</summary>
    public static void Open()
    {
        var table = StoreMetrics.Table;
        ProcessMetrics.Observe(table);
        RuntimeMetrics.Observe(table);
        RuntimeHelpers.RunClassConstructor(typeof(GrpcMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(HealthMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(AdmissionMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(ClientApiVersion).TypeHandle);
        table.AddGauge("promhttp_metric_handler_requests_in_flight", "Current number of scrapes being served.", () =>
            running
        );
        table.Add(
            "promhttp_metric_handler_requests_total",
            "counter",
            "Total number of scrapes by HTTP status code.",
            () => [new("code=\"200\"", Served.Value), new("code=\"500\"", 0), new("code=\"503\"", 0)]
        );
    }

    /// <summary>Of a connection whose requests may ask for pages.</summary>
    public sealed class Reader
    {
        public Share Pages { get; } = new();
    }

    public static async Task ServeAsync(HttpContext http)
    {
        using var turn = await Pages.EnterAsync(
            http.Features.GetRequiredFeature<Reader>().Pages,
            1,
            http.RequestAborted
        );
        Interlocked.Increment(ref running);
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
            await PlainAnswer.WriteAsync(http, StatusCodes.Status200OK, ContentType, body);
        }
        finally
        {
            Interlocked.Decrement(ref running);
        }
    }

    static ReadOnlyMemory<byte> Write()
    {
        var text = new ArrayBufferWriter<byte>(256 << 10);
        StoreMetrics.Table.Write(text);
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
