using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Operator.Cli.Platform;
using Store.WebConsole;

namespace Operator.Cli.Tunnel;

/// <summary>
/// Forwards the console's requests to a member's JSON gateway. The pages also come from the member, so they match its
/// API whatever the version of the plugin. Of the member's headers, only the content type reaches the browser.
/// </summary>
sealed class GatewayForwarder : IConsoleBackend, IDisposable
{
    /// <summary>Only sets the Host header, because every connection goes through the tunnel.</summary>
    const string Origin = "http://127.0.0.1";

    const string WrongPassword = "invalid user ID or password";

    readonly HttpClient member;

    /// <summary>Discarded once it is rejected, because each attempt delays the other logins from this host.</summary>
    string? rootPassword;
    string? rootToken;

    /// <param name="rootPassword">The password to authenticate with, or <c>null</c> to leave that to the page.</param>
    public GatewayForwarder(Func<CancellationToken, Task<Stream>> connect, string? rootPassword)
    {
        this.rootPassword = rootPassword;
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
    }

    public Task PageAsync(HttpContext http, string path) => ForwardAsync(new(HttpMethod.Get, path), http);

    public Task MetricsAsync(HttpContext http) => ForwardAsync(WithCredentials(HttpMethod.Get, "/metrics", http), http);

    public async Task CallAsync(HttpContext http, ConsoleRoute.Rpc rpc)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, http.RequestAborted);
        var request = WithCredentials(HttpMethod.Post, rpc.GatewayPath, http) with { Body = body.ToArray() };
        await ForwardAsync(request, http);
    }

    MemberRequest WithCredentials(HttpMethod method, string path, HttpContext http) =>
        new(method, path) { AsRoot = rootPassword is not null, BrowserToken = http.Request.Headers.Authorization };

    async Task ForwardAsync(MemberRequest request, HttpContext http)
    {
        try
        {
            using var reply = await SendAsync(request, http.RequestAborted);
            http.Response.StatusCode = (int)reply.StatusCode;
            http.Response.ContentType = reply.Content.Headers.ContentType?.ToString();
            await using var body = await reply.Content.ReadAsStreamAsync(http.RequestAborted);
            await body.CopyToAsync(http.Response.Body, http.RequestAborted);
        }
        catch (HttpRequestException error)
        {
            Terminal.Note($"warning: {error.Message}");
            throw;
        }
    }

    /// <summary>Sends a request. As root, it authenticates again if the token is missing or has expired.</summary>
    async Task<HttpResponseMessage> SendAsync(MemberRequest request, CancellationToken cancellation)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            if (request.AsRoot && rootPassword is not null && (isRetry || rootToken is null))
                rootToken = await AuthenticateAsync(cancellation);
            using var forwarded = new HttpRequestMessage(request.Method, Origin + request.Path);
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
        using var reply = await member.PostAsync(new Uri(Origin + "/v3/auth/authenticate"), login, cancellation);
        var body = await reply.Content.ReadAsStringAsync(cancellation);
        if (reply.IsSuccessStatusCode)
            return JsonNode.Parse(body)?["token"]?.ToString();
        if (body.Contains(WrongPassword, StringComparison.Ordinal))
        {
            rootPassword = null;
            Terminal.Note("warning: root's password has been changed; log in on the page, or run the command again");
        }
        return null;
    }

    public void Dispose() => member.Dispose();

    /// <summary>A request to the member. Its method and path come from the route, never from the browser.</summary>
    sealed record MemberRequest(HttpMethod Method, string Path)
    {
        public byte[] Body { get; init; } = [];

        public bool AsRoot { get; init; }

        /// <summary>The token of a user who has authenticated on the page.</summary>
        public string? BrowserToken { get; init; }
    }
}
