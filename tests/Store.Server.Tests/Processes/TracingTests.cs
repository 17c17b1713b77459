using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the spans that an OpenTelemetry collector receives.</summary>
[Tier2]
public class TracingTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_sampled_call_is_exported_to_the_collector_with_its_trace_ID()
    {
        var received = new MemoryStream();
        var address = $"127.0.0.1:{Ports.Allocate()}";
        await using var collector = await StartCollectorAsync(address, received);
        var traceId = Guid.NewGuid().ToString("N");
        await using (
            var store = await MemberProcess.StartSingleAsync(
                "--experimental-enable-distributed-tracing",
                $"--experimental-distributed-tracing-address={address}",
                "--distributed-tracing-service-name=orders-db",
                "--experimental-distributed-tracing-instance-id=one"
            )
        )
        {
            using var channel = GrpcChannel.ForAddress(store.ClientUrl);
            var kv = new KV.KVClient(channel);
            // Only this call has a sampled parent trace. Without a sampling rate, no other call is traced.
            await kv.PutAsync(
                new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") },
                new Metadata { { "traceparent", $"00-{traceId}-00f067aa0ba902b7-01" } },
                cancellationToken: Token
            );
            await kv.RangeAsync(new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") }, cancellationToken: Token);
            Assert.Equal(0, await store.StopAsync());
        }

        var sent = received.ToArray();
        var text = Encoding.Latin1.GetString(sent);
        Assert.Contains("orders-db", text, StringComparison.Ordinal);
        Assert.Contains("etcdserverpb.KV/Put", text, StringComparison.Ordinal);
        Assert.DoesNotContain("etcdserverpb.KV/Range", text, StringComparison.Ordinal);
        Assert.Contains("waiting for the disk", text, StringComparison.Ordinal);
        Assert.Contains(Encoding.Latin1.GetString(Convert.FromHexString(traceId)), text, StringComparison.Ordinal);
    }

    /// <summary>Starts a collector that records each export request and responds with success.</summary>
    static async Task<WebApplication> StartCollectorAsync(string address, MemoryStream received)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(System.Net.IPEndPoint.Parse(address), listen => listen.Protocols = HttpProtocols.Http2)
            );
        var collector = builder.Build();
        collector.Run(async http =>
        {
            Assert.Equal("/opentelemetry.proto.collector.trace.v1.TraceService/Export", http.Request.Path.Value);
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            lock (received)
                received.Write(body.ToArray());
            http.Response.ContentType = "application/grpc";
            await http.Response.Body.WriteAsync(new byte[5]);
            http.Response.AppendTrailer("grpc-status", "0");
        });
        await collector.StartAsync(Token);
        return collector;
    }
}
