using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Http;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Serves the web console's static files. They require no authentication, because they contain no data and the console
/// is an ordinary client of the JSON gateway.
/// </summary>
public static class ConsolePages
{
    const string Root = "/console/";

    /// <summary>The Content Security Policy, which forbids other origins, inline code and framing.</summary>
    const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; base-uri 'none';"
        + " form-action 'none'; frame-ancestors 'none'";

    public static IEnumerable<HttpRoute> Routes =>
        typeof(ConsoleRouter)
            .Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(Root, StringComparison.Ordinal))
            .Select(name => new HttpRoute(name, Endpoints.Web, Serve(name)))
            .Append(new(Root, Endpoints.Web, Serve(Root + "index.html")))
            .Append(new(Root.TrimEnd('/'), Endpoints.Web, RedirectAsync));

    /// <summary>Redirects to the URL with a trailing slash, which the page's relative URLs require.</summary>
    static Task RedirectAsync(HttpContext http)
    {
        http.Response.Redirect(Root, permanent: true);
        return Task.CompletedTask;
    }

    static RequestDelegate Serve(string name)
    {
        using var resource = typeof(ConsoleRouter).Assembly.GetManifestResourceStream(name)!;
        var content = new byte[resource.Length];
        resource.ReadExactly(content);
        var etag = $"\"{Convert.ToHexStringLower(SHA256.HashData(content))[..16]}\"";
        var type = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            _ => PlainResponse.Text,
        };
        return http => ServeAsync(http, content, type, etag);
    }

    static Task ServeAsync(HttpContext http, byte[] content, string type, string etag)
    {
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
            return PlainResponse.NotFoundAsync(http);
        var headers = http.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        // Browsers must revalidate, because an upgrade changes the files without changing their names.
        headers.CacheControl = "no-cache";
        headers.ETag = etag;
        if (http.Request.Headers.IfNoneMatch != etag)
            return PlainResponse.WriteAsync(http, StatusCodes.Status200OK, type, content);
        http.Response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }
}
