using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Gateway;

/// <summary>The limits on a gateway request, which apply before the client is authenticated.</summary>
/// <param name="MessageBytes">
/// The maximum size of the gRPC message, in bytes. The JSON request may be twice as large, because binary fields are
/// base64-encoded.
/// </param>
/// <param name="MaxElements">The maximum total number of elements in all arrays of the request.</param>
public sealed record GatewayLimits(int MessageBytes, long MaxElements, FlowController Flow)
{
    const int TokensPerElement = 32;

    static readonly TimeSpan ReceiveTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates a reader for the JSON values in a request body.</summary>
    public JsonValueReader CreateReader(HttpContext http, PipeReader body)
    {
        var maxBytes = Math.Min(2L * MessageBytes, http.Request.ContentLength ?? long.MaxValue);
        return new(body, new(maxBytes, ReceiveTimeout) { Tokens = TokensPerElement * MaxElements }, TimeProvider.System)
        {
            Limiter = Flow.Bytes.Requests.For(http),
        };
    }
}
