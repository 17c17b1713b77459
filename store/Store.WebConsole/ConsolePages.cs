using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Store.WebConsole;

/// <summary>Sends a complete response. A member supplies this to disconnect clients that do not read.</summary>
public delegate Task ResponseWriter(HttpContext http, int status, string contentType, ReadOnlyMemory<byte> body);

/// <summary>
/// Serves the web console's static files. They require no authentication, because they contain no data and the console
/// is an ordinary client of the JSON gateway.
/// </summary>
public static class ConsolePages
{
    const string Root = "/console/";

    const string Text = "text/plain; charset=utf-8";

    public static IEnumerable<(string Path, RequestDelegate Handler)> Routes(ResponseWriter write) =>
        typeof(ConsolePages)
            .Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(Root, StringComparison.Ordinal))
            .Select(name => (name, Serve(name, write)))
            .Append((Root, Serve(Root + "index.html", write)))
            .Append((Root.TrimEnd('/'), RedirectAsync));

    /// <summary>Redirects to the URL with a trailing slash, which the page's relative URLs require.</summary>
    internal static Task RedirectAsync(HttpContext http)
    {
        http.Response.Redirect(Root, permanent: true);
        return Task.CompletedTask;
    }

    static RequestDelegate Serve(string name, ResponseWriter write)
    {
        using var resource = typeof(ConsolePages).Assembly.GetManifestResourceStream(name)!;
        var content = new byte[resource.Length];
        resource.ReadExactly(content);
        var etag = $"\"{Convert.ToHexStringLower(SHA256.HashData(content))[..16]}\"";
        var type = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            _ => Text,
        };
        return http => ServeAsync(http, content, type, etag, write);
    }

    static Task ServeAsync(HttpContext http, byte[] content, string type, string etag, ResponseWriter write)
    {
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
            return write(http, StatusCodes.Status404NotFound, Text, "404 page not found\n"u8.ToArray());
        ConsoleResponse.SetHeaders(http.Response);
        // Browsers must revalidate, because an upgrade changes the files without changing their names.
        http.Response.Headers.CacheControl = "no-cache";
        http.Response.Headers.ETag = etag;
        if (http.Request.Headers.IfNoneMatch != etag)
            return write(http, StatusCodes.Status200OK, type, content);
        http.Response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }
}
