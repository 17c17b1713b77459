using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Operator.Cli.Platform;
using Store.WebConsole;

namespace Operator.Cli.Tunnel;

/// <summary>
/// Serves a member's web console on the loopback interface, so that the browser does not need a certificate. It sends
/// the requests that <see cref="ConsoleRouter"/> admits to the member's JSON gateway.
/// </summary>
sealed class ConsoleListener : IDisposable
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

    readonly ConsoleRouter router = new("kubectl storecluster console");
    readonly HttpListener listener = new();
    readonly HttpClient member;
    readonly string origin;
    readonly string? rootPassword;
    string? rootToken;

    /// <param name="rootPassword">The password to authenticate with, or <c>null</c> to leave that to the page.</param>
    public ConsoleListener(Func<CancellationToken, Task<Stream>> connect, string? rootPassword = null)
    {
        this.rootPassword = rootPassword;
        origin = $"http://127.0.0.1:{FindFreePort()}";
        Link = router.LinkAt(origin);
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

    /// <summary>The words with which the console's suggested commands start.</summary>
    public string Launcher { get; init; } = "";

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
        switch (router.Route(request.HttpMethod, request.Url!.AbsolutePath, name => request.Headers[name] ?? ""))
        {
            case ConsoleRoute.Denied denied:
                Deny(response, denied.Reason);
                break;
            case ConsoleRoute.Session when router.OpenSession(await ReadTokenAsync(request, cancellation)) is { } id:
                Reply(response, HttpStatusCode.OK, new { session = id });
                break;
            case ConsoleRoute.Session:
                Deny(response, router.UsedLinkMessage);
                break;
            case ConsoleRoute.Info:
                var user = rootPassword is null ? "" : "root";
                Reply(response, HttpStatusCode.OK, new { user, target = new { program = Launcher } });
                break;
            // The member's own redirect is not forwarded, because it could lead anywhere.
            case ConsoleRoute.Page { Path: "/console" }:
                response.Redirect("/console/");
                break;
            case ConsoleRoute.Page page:
                await ForwardAsync(new MemberRequest(HttpMethod.Get, page.Path), response, cancellation);
                break;
            case ConsoleRoute.Metrics:
                await ForwardAsync(WithCredentials(HttpMethod.Get, "/metrics", request), response, cancellation);
                break;
            case ConsoleRoute.Rpc rpc:
                var body = await ReadBodyAsync(request, cancellation);
                var call = WithCredentials(HttpMethod.Post, rpc.GatewayPath, request) with { Body = body };
                await ForwardAsync(call, response, cancellation);
                break;
            default:
                Reply(response, HttpStatusCode.NotFound, new { code = 5, message = "the console has no such path" });
                break;
        }
    }

    MemberRequest WithCredentials(HttpMethod method, string path, HttpListenerRequest request) =>
        new(method, path) { AsRoot = rootPassword is not null, BrowserToken = request.Headers["Authorization"] };

    static async Task<byte[]> ReadBodyAsync(HttpListenerRequest request, CancellationToken cancellation)
    {
        using var content = new MemoryStream();
        await request.InputStream.CopyToAsync(content, cancellation);
        return content.ToArray();
    }

    /// <summary>Returns the token in a request for a session, or an empty string if the request is malformed.</summary>
    static async Task<string> ReadTokenAsync(HttpListenerRequest request, CancellationToken cancellation)
    {
        try
        {
            var body = request.ContentLength64 is > 0 and <= 1024
                ? await JsonNode.ParseAsync(request.InputStream, cancellationToken: cancellation)
                : null;
            return (body as JsonObject)?["token"]?.ToString() ?? "";
        }
        catch (JsonException)
        {
            return "";
        }
    }

    static void Deny(HttpListenerResponse response, string message) =>
        Reply(response, HttpStatusCode.Forbidden, new { code = 7, message });

    static void Reply<T>(HttpListenerResponse response, HttpStatusCode status, T body)
    {
        response.StatusCode = (int)status;
        response.ContentType = "application/json";
        response.Close(JsonSerializer.SerializeToUtf8Bytes(body), willBlock: true);
    }

    async Task ForwardAsync(MemberRequest request, HttpListenerResponse response, CancellationToken cancellation)
    {
        try
        {
            using var reply = await SendAsync(request, cancellation);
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
    async Task<HttpResponseMessage> SendAsync(MemberRequest request, CancellationToken cancellation)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            if (request.AsRoot && (isRetry || rootToken is null))
                rootToken = await AuthenticateAsync(cancellation);
            using var forwarded = new HttpRequestMessage(request.Method, origin + request.Path);
            forwarded.Content = request.Body.Length > 0 ? new ByteArrayContent(request.Body) : null;
            if ((request.AsRoot && rootToken is not null ? rootToken : request.BrowserToken) is { } authorization)
                forwarded.Headers.TryAddWithoutValidation("Authorization", authorization);
            var reply = await member.SendAsync(forwarded, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (!request.AsRoot || isRetry || reply.StatusCode != HttpStatusCode.Unauthorized)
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

    /// <summary>A request to the member. Its method and path come from the route, never from the browser.</summary>
    sealed record MemberRequest(HttpMethod Method, string Path)
    {
        public byte[] Body { get; init; } = [];

        public bool AsRoot { get; init; }

        /// <summary>The token of a user who has authenticated on the page.</summary>
        public string? BrowserToken { get; init; }
    }
}
