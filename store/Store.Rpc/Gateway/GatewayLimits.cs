using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Gateway;

/// <summary>What a request through the gateway may take, before anybody has said who sends it.</summary>
/// <param name="MessageBytes">As gRPC bounds it; in JSON, where bytes are base64, a request may be twice as
/// long.</param>
/// <param name="Parts">Elements of all its arrays.</param>
public sealed record GatewayLimits(int MessageBytes, long Parts, FlowController Flow)
{
    static readonly TimeSpan ArrivalTimeMax = TimeSpan.FromSeconds(30);

    /// <summary>What the client sends.</summary>
    public JsonValueReader ValuesOf(HttpContext http, PipeReader body)
    {
        var bytesMax = Math.Min(2L * MessageBytes, http.Request.ContentLength ?? long.MaxValue);
        return new(body, new(bytesMax, ArrivalTimeMax), TimeProvider.System)
        {
            Limiter = Flow.Bytes.Requests.For(http),
        };
    }
}
