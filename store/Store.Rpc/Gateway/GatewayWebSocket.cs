using System.IO.Pipelines;
using System.Net.WebSockets;
using System.Text;
using System.Text.Unicode;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Store.Rpc.Gateway;

/// <summary>
/// Serves streaming calls over a WebSocket for browsers. Each request and each response is one text message. Browsers
/// cannot set headers on a WebSocket, so the token can be passed as the subprotocol "Bearer, TOKEN".
/// </summary>
static class GatewayWebSocket
{
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    public static async Task ServeAsync(HttpContext http, GatewayStream stream)
    {
        const string Scheme = "Bearer";
        var protocols = http.WebSockets.WebSocketRequestedProtocols;
        if (protocols is [Scheme, var token])
            http.Request.Headers.Authorization = token;
        using var socket = await http.WebSockets.AcceptWebSocketAsync(protocols.Contains(Scheme) ? Scheme : null);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        http.RequestAborted = closed.Token;
        var incoming = new Pipe();
        var receiving = ReceiveAsync(socket, incoming.Writer, closed);
        var status = await stream.RunAsync(http, incoming.Reader, (line, _) => SendAsync(socket, line, closed.Token));
        await incoming.Reader.CompleteAsync();
        await CloseAsync(socket, status);
        // Wait for the client's close frame. If the connection were closed earlier, the client might not receive the
        // close reason.
        await receiving.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await closed.CancelAsync();
        await receiving;
    }

    static async Task SendAsync(WebSocket socket, ReadOnlyMemory<byte> line, CancellationToken cancellationToken)
    {
        // Omit the trailing newline.
        if (socket.State == WebSocketState.Open)
            await socket.SendAsync(line[..^1], WebSocketMessageType.Text, endOfMessage: true, cancellationToken);
    }

    /// <summary>Receives messages until the client closes the WebSocket, and then cancels the call.</summary>
    static async Task ReceiveAsync(WebSocket socket, PipeWriter requests, CancellationTokenSource closed)
    {
        try
        {
            while (true)
            {
                var received = await socket.ReceiveAsync(requests.GetMemory(), closed.Token);
                if (received.MessageType == WebSocketMessageType.Close)
                    break;
                requests.Advance(received.Count);
                if ((await requests.FlushAsync(closed.Token)).IsCompleted)
                    break;
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or WebSocketException)
        {
            // The client disconnected without a close frame, or the call was canceled.
        }

        await requests.CompleteAsync();
        await closed.CancelAsync();
    }

    static async Task CloseAsync(WebSocket socket, Status status)
    {
        var code =
            status.StatusCode == StatusCode.OK
                ? WebSocketCloseStatus.NormalClosure
                : WebSocketCloseStatus.InternalServerError;
        try
        {
            if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(code, TruncateReason(status.Detail), CancellationToken.None);
        }
        catch (WebSocketException)
        {
            // The client has already disconnected.
        }
    }

    /// <summary>Truncates the reason at a character boundary so that it fits in a close frame.</summary>
    static string TruncateReason(string reason)
    {
        const int MaxBytes = 123;
        Span<byte> bytes = stackalloc byte[MaxBytes];
        _ = Utf8.FromUtf16(reason, bytes, out _, out var length);
        return Encoding.UTF8.GetString(bytes[..length]);
    }
}
