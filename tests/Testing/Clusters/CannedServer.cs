using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Testing;

/// <summary>
/// An HTTP server on loopback that sends fixed responses and forwards nothing. It also serves as a forward proxy that
/// rejects every request.
/// </summary>
public sealed class CannedServer : IAsyncDisposable
{
    readonly TcpListener listener = new(IPAddress.Loopback, 0);
    readonly CancellationTokenSource stopping = new();
    readonly string[] responses;
    readonly Task serving;

    /// <param name="responses">
    /// The status and any header lines of each response, such as "403 Forbidden". The last response is repeated.
    /// </param>
    public CannedServer(params string[] responses)
    {
        this.responses = responses;
        listener.Start();
        Authority = listener.LocalEndpoint.ToString()!;
        serving = ServeAsync();
    }

    public string Authority { get; }

    /// <summary>The certificate for HTTPS, or <c>null</c> for plaintext.</summary>
    public X509Certificate2? Certificate { get; init; }

    public string Url => $"{(Certificate is null ? "http" : "https")}://{Authority}";

    /// <summary>The requests so far, each with its request line, headers and ASCII body.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    async Task ServeAsync()
    {
        while (true)
        {
            using var client = await listener.AcceptTcpClientAsync(stopping.Token);
            try
            {
                await (
                    Certificate is null ? RespondAsync(client.GetStream()) : RespondWithTlsAsync(client.GetStream())
                );
            }
            catch (Exception e) when (e is IOException or AuthenticationException)
            {
                // The client has closed the connection.
            }
        }
    }

    async Task RespondWithTlsAsync(Stream stream)
    {
        await using var tls = new SslStream(stream);
        var options = new SslServerAuthenticationOptions { ServerCertificate = Certificate };
        await tls.AuthenticateAsServerAsync(options, stopping.Token);
        await RespondAsync(tls);
    }

    async Task RespondAsync(Stream stream)
    {
        using var reader = new StreamReader(stream);
        var (request, body) = (new StringBuilder(), Array.Empty<char>());
        while (await reader.ReadLineAsync(stopping.Token) is { Length: > 0 } line)
        {
            request.Append(line).Append('\n');
            if (line.Split(": ") is ["Content-Length", var length])
                body = new char[int.Parse(length, System.Globalization.CultureInfo.InvariantCulture)];
        }
        if (request.Length == 0)
            return;
        if (body.Length > 0)
            await reader.ReadBlockAsync(body, stopping.Token);
        var response = responses[Math.Min(Requests.Count, responses.Length - 1)];
        Requests.Enqueue(request.Append(body).ToString());
        var text = $"HTTP/1.1 {response}\nContent-Length: 2\nConnection: close\n\n{{}}".ReplaceLineEndings("\r\n");
        await stream.WriteAsync(Encoding.ASCII.GetBytes(text), stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Dispose();
        stopping.Dispose();
    }
}
