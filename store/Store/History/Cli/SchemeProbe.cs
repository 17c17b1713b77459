using System.Net.Sockets;
using System.Text;

namespace Store;

/// <summary>Whether a port speaks http or https: .NET tells of the wrong one in words that name neither.</summary>
static class SchemeProbe
{
    static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(2);

    /// <returns>Null if the URL is right, or nobody knows.</returns>
    public static async Task<string?> MistakeAsync(Uri url)
    {
        var spoken = await AskAsync(url);
        return spoken is null || spoken == url.Scheme ? null : $"this port speaks {spoken}, not {url.Scheme}";
    }

    /// <summary>Whoever speaks http answers a request in clear. A port with TLS sends an alert, closes the connection,
    /// or says in clear that it wants https, as etcd's does.</summary>
    static async Task<string?> AskAsync(Uri url)
    {
        using var stop = new CancellationTokenSource(AnswerMax);
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(url.Host, url.Port, stop.Token);
            var stream = connection.GetStream();
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes($"GET /health HTTP/1.0\r\nHost: {url.Host}\r\n\r\n"),
                stop.Token
            );
            var answer = new byte[512];
            var read = await stream.ReadAsync(answer, stop.Token);
            var text = Encoding.ASCII.GetString(answer, 0, read);
            var isHttp =
                text.StartsWith("HTTP/", StringComparison.Ordinal)
                && !text.Contains("HTTPS server", StringComparison.Ordinal);
            return isHttp ? "http" : "https";
        }
        catch (Exception exception) when (exception is IOException or SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
