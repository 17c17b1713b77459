using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.WebUtilities;
using Store.Protocol;

namespace Store.Rpc.Gateway;

/// <summary>Formats the status that ends a streaming response, with the fields of etcd 3.4 to 3.6.</summary>
static class StreamError
{
    /// <summary>Writes the value of the <c>error</c> field.</summary>
    public static void Write(Utf8JsonWriter json, Status status)
    {
        var httpCode = GatewayStatus.HttpCode(status.StatusCode);
        json.WriteStartObject();
        json.WriteNumber("grpc_code", (int)status.StatusCode);
        json.WriteNumber("http_code", httpCode);
        json.WriteNumber("code", (int)status.StatusCode);
        json.WriteString("message", status.Detail);
        json.WriteString("http_status", ReasonPhrases.GetReasonPhrase(httpCode));
        json.WriteEndObject();
    }
}
