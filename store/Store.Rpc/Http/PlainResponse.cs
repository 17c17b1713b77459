using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Store.Net.Connections;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Http;

/// <summary>
/// Writes fully buffered plain HTTP responses with a Content-Length header. With chunked encoding, a Go client would
/// lose the body if it canceled its context after receiving the headers.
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
        // On the metrics and peer ports, Kestrel itself disconnects slow clients.
        if (http.RequestServices.GetService<FlowController>() is not { } flow)
        {
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
            return;
        }
        try
        {
            await flow.SendTimeout.WriteAsync(http.Response.BodyWriter, body, http.RequestAborted);
        }
        catch (SendTimeoutException exception)
        {
            // Abort the whole connection, because thousands of other HTTP/2 responses may be waiting on it.
            http.Features.Get<ConnectionSlot>()?.Abort(exception.Message);
        }
    }

    public static Task NotFoundAsync(HttpContext http) =>
        WriteAsync(http, StatusCodes.Status404NotFound, Text, "404 page not found\n");

    /// <summary>
    /// Returns <c>true</c> for a GET request. For any other method, responds with 405 as etcd does and returns
    /// <c>false</c>.
    /// </summary>
    public static async ValueTask<bool> AcceptGetAsync(HttpContext http)
    {
        if (HttpMethods.IsGet(http.Request.Method))
            return true;
        http.Response.Headers.Allow = "GET";
        await WriteAsync(http, StatusCodes.Status405MethodNotAllowed, Text, "Method Not Allowed\n");
        return false;
    }
}
