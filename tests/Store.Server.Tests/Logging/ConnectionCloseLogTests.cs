using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Verifies that a member logs why it closes a connection.</summary>
[Tier2]
public sealed class ConnectionCloseLogTests
{
    const string Http2Start = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\0\0\0\u0004\0\0\0\0\0";
    const string DataOnStreamZero = "\0\0\0\0\0\0\0\0\0";
    const string MalformedHttp1 = "GET\r\n\r\n";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(MalformedHttp1, "invalid_request_line")]
    [InlineData(Http2Start + DataOnStreamZero, "invalid_stream_id")]
    [InlineData(Http2Start, "keep_alive_timeout")]
    [InlineData("", "no request")]
    public async Task A_closed_connection_is_logged_once_with_its_reason(string sent, string reason)
    {
        await using var store = await MemberProcess.StartSingleAsync(
            "--grpc-keepalive-interval=1s",
            "--grpc-keepalive-timeout=1s"
        );
        await SendUntilClosedAsync(store, sent);
        await Wait.UntilAsync(() => Reasons(store).Count > 0);
        await store.StopAsync();
        Assert.Contains(reason, Assert.Single(Reasons(store)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shutdown_is_logged_only_for_the_connections_that_their_clients_have_not_closed()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        await SendUntilClosedAsync(store, "GET /version HTTP/1.1\r\nHost: store\r\nConnection: close\r\n\r\n");
        using var open = TlsClientTests.Http(null);
        await open.GetStringAsync(store.ClientUrl + "/version", Token);
        await store.StopAsync();
        Assert.Contains("shutting down", Assert.Single(Reasons(store)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_messages_for_closed_connections_are_rate_limited()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        var start = Stopwatch.GetTimestamp();
        for (var n = 0; n < 4 * TokenBucket.LogBurst; n++)
            await SendUntilClosedAsync(store, MalformedHttp1);
        await store.StopAsync();
        var maxLines = TokenBucket.LogBurst + (int)Stopwatch.GetElapsedTime(start).TotalSeconds + 1;
        Assert.InRange(Reasons(store).Count, TokenBucket.LogBurst, maxLines);
    }

    static async Task SendUntilClosedAsync(MemberProcess store, string text)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", store.ClientPort, Token);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text), Token);
        try
        {
            await client.GetStream().CopyToAsync(Stream.Null, Token);
        }
        catch (IOException)
        {
            // A reset also closes the connection.
        }
    }

    static List<string> Reasons(MemberProcess store) =>
        [
            .. store
                .Log()
                .Split('\n')
                .Where(line => line.Contains("/ConnectionClosed\"", StringComparison.Ordinal))
                .Select(line => JsonElement.Parse(line).GetProperty("reason").GetString()!),
        ];
}
