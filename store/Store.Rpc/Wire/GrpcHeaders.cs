using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Store.Rpc.Wire;

/// <summary>The headers and trailers of gRPC over HTTP/2.</summary>
static class GrpcHeaders
{
    public const string ContentType = "application/grpc";

    const string StatusName = "grpc-status";

    /// <summary>
    /// Returns whether a request is a gRPC call. Like Grpc.AspNetCore, it matches the content type case-insensitively.
    /// </summary>
    public static bool IsGrpc(HttpRequest request) =>
        HttpMethods.IsPost(request.Method)
        && HttpProtocol.IsHttp2(request.Protocol)
        && request.ContentType is { } type
        && type.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase)
        && (type.Length == ContentType.Length || type[ContentType.Length] is '+' or ';');

    /// <summary>
    /// Returns the auth token of a request. etcd clients send it in the <c>token</c> header, and the JSON gateway
    /// forwards it in <c>authorization</c>.
    /// </summary>
    public static string? TokenOf(IHeaderDictionary headers)
    {
        const string scheme = "Bearer ";
        if (headers.TryGetValue("token", out var token) && token.Count > 0)
            return token[0];
        if (!headers.TryGetValue("authorization", out var authorization) || authorization.Count == 0)
            return null;
        var text = authorization[0] ?? "";
        return text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? text[scheme.Length..] : text;
    }

    public static void WriteSuccess(HttpContext http) =>
        http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers[StatusName] = "0";

    /// <summary>Writes a Trailers-Only response, which has no message and carries its status in the headers.</summary>
    public static void WriteError(HttpContext http, Status status)
    {
        var response = http.Response;
        response.ContentType = ContentType;
        response.Headers[StatusName] = ((int)status.StatusCode).ToString();
        if (status.Detail.Length > 0)
            response.Headers["grpc-message"] = PercentEncode(status.Detail);
    }

    /// <summary>
    /// Encodes the <c>grpc-message</c> header as UTF-8, with '%' and every byte outside printable ASCII
    /// percent-encoded.
    /// </summary>
    static string PercentEncode(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~') && !text.Contains('%', StringComparison.Ordinal))
            return text;
        var encoded = new StringBuilder();
        foreach (var b in Encoding.UTF8.GetBytes(text))
            _ = b is >= (byte)' ' and <= (byte)'~' and not (byte)'%'
                ? encoded.Append((char)b)
                : encoded.Append('%').Append(b.ToString("X2"));
        return encoded.ToString();
    }
}
