using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Operator.Cli.Platform;

namespace Operator.Cli.Tunnel;

/// <summary>
/// Serves a member's web console on the loopback interface, so that the browser does not need a certificate.
/// </summary>
/// <remarks>
/// Forwarded requests use the cluster's client certificate, so the proxy restricts access to a single browser:
/// 1. The link contains a single-use token, because other local users can read the browser's command line.
/// 2. The token is exchanged for a SameSite cookie, which is required on all later requests.
/// 3. SameSite ignores ports, so requests from other local pages are rejected based on Origin or Sec-Fetch-Site.
/// 4. The listener accepts only its own address in the Host header, which prevents DNS rebinding.
/// </remarks>
sealed class ConsoleProxy : IDisposable
{
    /// <summary>
    /// The Content Security Policy that keeps the console page from reaching other local services, such as <c>kubectl
    /// proxy</c>. The page runs on a loopback origin, and the author of the StoreCluster controls its content by
    /// choosing the image.
    /// </summary>
    const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; worker-src 'none';"
        + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    static readonly string[] RequestHeaders = ["Authorization", "Sec-Fetch-Site"];
    static readonly string[] ResponseHeaders = ["X-Content-Type-Options", "Referrer-Policy"];

    readonly HttpListener listener = new();
    readonly HttpClient member;
    readonly string origin;
    readonly string cookie;
    string? token = RandomNumberGenerator.GetHexString(32);

    public ConsoleProxy(Func<CancellationToken, Task<Stream>> connect)
    {
        var port = FindFreePort();
        (origin, cookie) = ($"http://127.0.0.1:{port}", $"console-{port}={RandomNumberGenerator.GetHexString(32)}");
        Link = $"{origin}/console/?token={token}";
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
        };
        handler.ConnectCallback = async (_, cancellation) => await connect(cancellation);
        member = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        listener.Prefixes.Add($"{origin}/");
        listener.Start();
    }

    public string Link { get; }

    public async Task ServeAsync(CancellationToken cancellation)
    {
        while (true)
            _ = RespondAsync(await listener.GetContextAsync().WaitAsync(cancellation), cancellation);
    }

    async Task RespondAsync(HttpListenerContext http, CancellationToken cancellation)
    {
        var request = http.Request;
        using var response = http.Response;
        var isSameOrigin =
            request.Headers["Sec-Fetch-Site"] is null or "none" or "same-origin"
            && (request.Headers["Origin"] ?? origin) == origin;
        if (token is not null && request.QueryString["token"] == token)
        {
            token = null;
            response.AddHeader("Set-Cookie", $"{cookie}; Path=/; HttpOnly; SameSite=Strict");
            response.Redirect("/console/");
        }
        else if (isSameOrigin && request.Headers["Cookie"]?.Split("; ").Contains(cookie) == true)
            await ForwardAsync(request, response, cancellation);
        else
        {
            response.StatusCode = (int)HttpStatusCode.Forbidden;
            response.Close("Run kubectl storecluster console again for a new link.\n"u8.ToArray(), willBlock: false);
        }
    }

    async Task ForwardAsync(HttpListenerRequest request, HttpListenerResponse response, CancellationToken cancellation)
    {
        using var forwarded = new HttpRequestMessage(new(request.HttpMethod), origin + request.Url!.PathAndQuery);
        forwarded.Content = request.HasEntityBody ? new StreamContent(request.InputStream) : null;
        foreach (var name in RequestHeaders.Where(name => request.Headers[name] is not null))
            forwarded.Headers.TryAddWithoutValidation(name, request.Headers[name]);
        try
        {
            using var reply = await member.SendAsync(forwarded, HttpCompletionOption.ResponseHeadersRead, cancellation);
            response.StatusCode = (int)reply.StatusCode;
            response.AddHeader("Content-Security-Policy", ContentSecurityPolicy);
            response.ContentType = reply.Content.Headers.ContentType?.ToString();
            foreach (var name in ResponseHeaders.Where(reply.Headers.Contains))
                response.AddHeader(name, string.Join(", ", reply.Headers.GetValues(name)));
            await using var body = await reply.Content.ReadAsStreamAsync(cancellation);
            await body.CopyToAsync(response.OutputStream, cancellation);
        }
        catch (HttpRequestException error)
        {
            Terminal.Note($"warning: {error.Message}");
            response.StatusCode = (int)HttpStatusCode.BadGateway;
        }
    }

    /// <summary>Finds an unused port, because HttpListener cannot select one automatically.</summary>
    static int FindFreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    public void Dispose()
    {
        listener.Close();
        member.Dispose();
    }
}
