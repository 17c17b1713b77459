using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Store.Server;

/// <summary>
/// The console: static files that make an ordinary client of the JSON gateway. They hold nothing of the store and have
/// no rights of their own, so everybody may load them.
/// </summary>
static class ConsolePages
{
    const string Folder = "/console/";

    /// <summary>Nothing from elsewhere, no inline code, and in nobody's frame.</summary>
    const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; base-uri 'none';"
        + " form-action 'none'; frame-ancestors 'none'";

    static readonly FrozenDictionary<string, Page> Pages = Read();

    public static ImmutableArray<string> Paths => [.. Pages.Keys, Folder[..^1]];

    public static Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var path = http.Request.Path.Value!;
        if (path == Folder[..^1])
        {
            // The page names its files by where it is itself.
            http.Response.Redirect(Folder, permanent: true);
            return Task.CompletedTask;
        }
        if (
            !Pages.TryGetValue(path, out var page)
            || !(HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method))
        )
            return next(http);
        var headers = http.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        // Another version of the store has other files.
        headers.CacheControl = "no-cache";
        headers.ETag = page.Tag;
        if (http.Request.Headers.IfNoneMatch == page.Tag)
        {
            http.Response.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }
        return PlainResponse.WriteAsync(http, StatusCodes.Status200OK, page.Type, page.Content);
    }

    static FrozenDictionary<string, Page> Read()
    {
        var assembly = Assembly.GetExecutingAssembly();
        var pages = assembly
            .GetManifestResourceNames()
            .Where(name => name.StartsWith(Folder, StringComparison.Ordinal))
            .ToDictionary(name => name, name => Read(assembly, name), StringComparer.Ordinal);
        pages.Add(Folder, pages[Folder + "index.html"]);
        return pages.ToFrozenDictionary(StringComparer.Ordinal);
    }

    static Page Read(Assembly assembly, string name)
    {
        using var resource = assembly.GetManifestResourceStream(name)!;
        var content = new byte[resource.Length];
        resource.ReadExactly(content);
        var type = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            _ => PlainResponse.Text,
        };
        return new(type, $"\"{Convert.ToHexStringLower(SHA256.HashData(content))[..16]}\"", content);
    }

    sealed record Page(string Type, string Tag, byte[] Content);
}
