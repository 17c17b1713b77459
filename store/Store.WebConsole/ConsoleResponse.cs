using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Protocol;

namespace Store.WebConsole;

/// <summary>Writes the headers of the console's responses, and JSON in the format of the gateway.</summary>
public static class ConsoleResponse
{
    /// <summary>
    /// The Content Security Policy, which forbids other origins, inline code, workers and framing. It also keeps a page
    /// from reaching other local services, such as <c>kubectl proxy</c>. That matters for pages that come from a
    /// member, because the author of a StoreCluster controls them by choosing the image.
    /// </summary>
    const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; worker-src 'none';"
        + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    public static void SetHeaders(HttpResponse response)
    {
        response.Headers.ContentSecurityPolicy = Policy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers.CacheControl = "no-store";
    }

    /// <summary>Sends an error as the response, or as the last line of a stream that has begun.</summary>
    public static Task FailAsync(HttpResponse response, Status status)
    {
        if (response.HasStarted)
            return WriteLineAsync(response, "error", json => GatewayStatus.Write(json, status));
        response.StatusCode = GatewayStatus.HttpCode(status.StatusCode);
        return WriteLineAsync(response, json => GatewayStatus.Write(json, status));
    }

    /// <summary>Writes a line of a stream, which is an object with one property.</summary>
    public static Task WriteLineAsync(HttpResponse response, string property, Action<Utf8JsonWriter> write) =>
        WriteLineAsync(response, json =>
        {
            json.WriteStartObject();
            json.WritePropertyName(property);
            write(json);
            json.WriteEndObject();
        });

    /// <summary>Writes a line. It is discarded if the browser has disconnected.</summary>
    public static async Task WriteLineAsync(HttpResponse response, Action<Utf8JsonWriter> write)
    {
        if (!response.HasStarted)
            response.ContentType = "application/json";
        await using (var json = new Utf8JsonWriter(response.BodyWriter))
            write(json);
        await response.BodyWriter.WriteAsync("\n"u8.ToArray(), CancellationToken.None);
    }
}
