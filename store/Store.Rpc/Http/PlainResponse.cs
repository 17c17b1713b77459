using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Http;

/// <summary>
/// Answers of plain HTTP that are known as a whole. They say how long they are: of a chunked one a Go client that gives
/// up its context once it has the headers loses the body.
/// </summary>
public static class PlainResponse
{
    public const string Text = "text/plain; charset=utf-8",
        Json = "application/json";

    public static Task WriteAsync(HttpContext http, int status, string contentType, string body) =>
        WriteAsync(http, status, contentType, Encoding.UTF8.GetBytes(body));

    public static async Task WriteAsync(HttpContext http, int status, string contentType, ReadOnlyMemory<byte> body)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = contentType;
        http.Response.ContentLength = body.Length;
        if (HttpMethods.IsHead(http.Request.Method))
            return;
        // On the ports of metrics and of members Kestrel itself ends whoever is too slow.
        if (http.RequestServices.GetService<FlowController>() is not { } flow)
        {
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
            return;
        }
        try
        {
            await flow.SendTimeout.WriteAsync(http.Response.BodyWriter, body, http.RequestAborted);
        }
        catch (SendTimeoutException)
        {
            // All of it: over HTTP/2 thousands of other answers may wait there.
            http.Features.Get<IConnectionLifetimeFeature>()?.Abort();
        }
    }

    public static Task NotFoundAsync(HttpContext http) =>
        WriteAsync(http, StatusCodes.Status404NotFound, Text, "404 page not found\n");

    /// <summary>False: another method was answered, as etcd does.</summary>
    public static async ValueTask<bool> AcceptGetAsync(HttpContext http)
    {
        if (HttpMethods.IsGet(http.Request.Method))
            return true;
        http.Response.Headers.Allow = "GET";
        await WriteAsync(http, StatusCodes.Status405MethodNotAllowed, Text, "Method Not Allowed\n");
        return false;
    }
}
