using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Store.Backup.Tests;

sealed record Rejection(int Status, string Body);

/// <summary>
/// A proxy for an object storage server that can reject uploads to simulate full storage. It forwards all other
/// requests.
/// </summary>
sealed class StorageFullProxy : IAsyncDisposable
{
    readonly WebApplication application;
    readonly HttpClient http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    readonly Uri server;

    StorageFullProxy(Uri server)
    {
        this.server = server;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(options => options.Limits.MaxRequestBodySize = null)
            .UseUrls("http://127.0.0.1:0");
        application = builder.Build();
        application.Run(RespondAsync);
    }

    /// <summary>The response to return for uploads, or <c>null</c> to forward them.</summary>
    public Rejection? Rejection { get; set; }

    public Uri Url => new(application.Urls.First());

    public static async Task<StorageFullProxy> StartAsync(IObjectServer server)
    {
        var proxy = new StorageFullProxy(server.Url);
        await proxy.application.StartAsync();
        return proxy;
    }

    async Task RespondAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        if (Rejection is { } rejection && HttpMethods.IsPut(request.Method))
        {
            await request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            response.StatusCode = rejection.Status;
            if (rejection.Body.Length > 0)
                response.ContentType = "application/xml";
            await response.WriteAsync(rejection.Body, context.RequestAborted);
            return;
        }
        using var forwarded = new HttpRequestMessage(
            new(request.Method),
            new Uri(server, $"{request.Path.ToUriComponent()}{request.QueryString}")
        );
        if (HttpMethods.IsPut(request.Method))
            forwarded.Content = new StreamContent(request.Body);
        // Forward the Host header too, because the request signature covers it.
        foreach (
            var header in request.Headers.Where(header =>
                !header.Key.Equals("Expect", StringComparison.OrdinalIgnoreCase)
            )
        )
            if (!forwarded.Headers.TryAddWithoutValidation(header.Key, (IEnumerable<string?>)header.Value))
                forwarded.Content?.Headers.TryAddWithoutValidation(header.Key, (IEnumerable<string?>)header.Value);
        using var upstream = await http.SendAsync(
            forwarded,
            HttpCompletionOption.ResponseHeadersRead,
            context.RequestAborted
        );
        response.StatusCode = (int)upstream.StatusCode;
        foreach (
            var header in upstream
                .Headers.Concat(upstream.Content.Headers)
                .Where(header => header.Key is not ("Transfer-Encoding" or "Connection"))
        )
            response.Headers[header.Key] = header.Value.ToArray();
        if (response.StatusCode is not (StatusCodes.Status204NoContent or StatusCodes.Status304NotModified))
            await upstream.Content.CopyToAsync(response.Body, context.RequestAborted);
    }

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        http.Dispose();
    }
}
