using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Operator.Cli.Platform;

namespace Operator.Cli.Tunnel;

/// <summary>
/// Serves a member's web console on the loopback interface, so that the browser does not need a certificate.
/// </summary>
/// <remarks>
/// Forwarded requests use the cluster's client certificate, so the proxy restricts access to a single browser:
/// 1. The link contains a single-use token, because other local users can read the browser's command line.
/// 2. The page exchanges the token for a session secret, which it sends in a header of every request for data. A cookie
///    would also be sent to other ports on the loopback interface.
/// 3. Requests from other pages are rejected based on Origin or Sec-Fetch-Site.
/// 4. The listener accepts only its own address in the Host header, which prevents DNS rebinding.
/// </remarks>
sealed partial class ConsoleProxy : IDisposable
{
    /// <summary>
    /// The Content Security Policy that keeps the console page from reaching other local services, such as <c>kubectl
    /// proxy</c>. The page runs on a loopback origin, and the author of the StoreCluster controls its content by
    /// choosing the image.
    /// </summary>
    const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; worker-src 'none';"
        + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    static readonly string[] ResponseHeaders = ["X-Content-Type-Options", "Referrer-Policy"];

    readonly HttpListener listener = new();
    readonly HttpClient member;
    readonly string origin;
    readonly string session = RandomNumberGenerator.GetHexString(64);
    readonly string? rootPassword;
    string? rootToken;
    string? token = RandomNumberGenerator.GetHexString(32);

    /// <param name="rootPassword">The password to authenticate with, or <c>null</c> to leave that to the page.</param>
    public ConsoleProxy(Func<CancellationToken, Task<Stream>> connect, string? rootPassword = null)
    {
        (origin, this.rootPassword) = ($"http://127.0.0.1:{FindFreePort()}", rootPassword);
        Link = $"{origin}/console/?token={token}";
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
        };
        handler.ConnectCallback = async (_, cancellation) => await connect(cancellation);
        member = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        // Without this header, the gateway rejects requests that have a client certificate with a common name.
        member.DefaultRequestHeaders.Add("Sec-Fetch-Site", "same-origin");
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
        try
        {
            await RouteAsync(http.Request, http.Response, cancellation);
        }
        finally
        {
            // Dispose would abort the connection. If it already carries the next request, that gets an empty 200 OK.
            http.Response.Close();
        }
    }

    async Task RouteAsync(HttpListenerRequest request, HttpListenerResponse response, CancellationToken cancellation)
    {
        var isSameOrigin =
            request.Headers["Sec-Fetch-Site"] is null or "none" or "same-origin"
            && (request.Headers["Origin"] ?? origin) == origin;
        var path = request.Url!.AbsolutePath;
        var hasSession = isSameOrigin && AreEqual(request.Headers["Console-Session"], session);
        // The pages contain no data.
        if (request.HttpMethod == "GET" && PagePath().IsMatch(path))
            await ForwardAsync(request, response, asRoot: false, cancellation);
        else if (isSameOrigin && path == "/local/session" && await UsesTokenAsync(request, cancellation))
            Reply(response, HttpStatusCode.OK, new { session });
        else if (hasSession && path == "/local/info")
            Reply(response, HttpStatusCode.OK, new { user = rootPassword is null ? "" : "root" });
        else if (hasSession)
            await ForwardAsync(request, response, asRoot: rootPassword is not null, cancellation);
        else
            Reply(
                response,
                HttpStatusCode.Forbidden,
                new { code = 7, message = "run 'kubectl storecluster console' again for a new link" }
            );
    }

    async Task<bool> UsesTokenAsync(HttpListenerRequest request, CancellationToken cancellation)
    {
        try
        {
            var body = request.ContentLength64 is > 0 and <= 1024
                ? await JsonNode.ParseAsync(request.InputStream, cancellationToken: cancellation)
                : null;
            return token is { } expected
                && AreEqual((body as JsonObject)?["token"]?.ToString(), expected)
                && Interlocked.Exchange(ref token, null) is not null;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    static bool AreEqual(string? presented, string secret) =>
        CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(presented ?? ""),
            Encoding.UTF8.GetBytes(secret)
        );

    static void Reply<T>(HttpListenerResponse response, HttpStatusCode status, T body)
    {
        (response.StatusCode, response.ContentType) = ((int)status, "application/json");
        response.Close(JsonSerializer.SerializeToUtf8Bytes(body), willBlock: true);
    }

    async Task ForwardAsync(
        HttpListenerRequest request,
        HttpListenerResponse response,
        bool asRoot,
        CancellationToken cancellation
    )
    {
        using var content = new MemoryStream();
        if (request.HttpMethod != "GET")
            await request.InputStream.CopyToAsync(content, cancellation);
        try
        {
            using var reply = await SendAsync(request, content.ToArray(), asRoot, cancellation);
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

    /// <summary>Sends a request. As root, it authenticates again if the token is missing or has expired.</summary>
    async Task<HttpResponseMessage> SendAsync(
        HttpListenerRequest request,
        byte[] content,
        bool asRoot,
        CancellationToken cancellation
    )
    {
        for (var isRetry = false; ; isRetry = true)
        {
            if (asRoot && (isRetry || rootToken is null))
                rootToken = await AuthenticateAsync(cancellation);
            using var forwarded = new HttpRequestMessage(new(request.HttpMethod), origin + request.Url!.PathAndQuery);
            forwarded.Content = content.Length > 0 ? new ByteArrayContent(content) : null;
            if ((asRoot && rootToken is not null ? rootToken : request.Headers["Authorization"]) is { } authorization)
                forwarded.Headers.TryAddWithoutValidation("Authorization", authorization);
            var reply = await member.SendAsync(forwarded, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (!asRoot || isRetry || reply.StatusCode != HttpStatusCode.Unauthorized)
                return reply;
            reply.Dispose();
        }
    }

    /// <summary>Returns a token for root, or <c>null</c> if the member rejects the password.</summary>
    async Task<string?> AuthenticateAsync(CancellationToken cancellation)
    {
        using var login = new StringContent(JsonSerializer.Serialize(new { name = "root", password = rootPassword }));
        using var reply = await member.PostAsync(new Uri(origin + "/v3/auth/authenticate"), login, cancellation);
        return reply.IsSuccessStatusCode
            ? JsonNode.Parse(await reply.Content.ReadAsStringAsync(cancellation))?["token"]?.ToString()
            : null;
    }

    [GeneratedRegex(@"^/console/[\w.-]*$", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex PagePath();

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
