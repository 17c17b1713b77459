using System.Text.Json;
using Grpc.Core;

namespace Store.Protocol;

/// <summary>
/// Formats a gRPC status for the gateway. The output includes the fields of etcd 3.6 as well as those of etcd 3.4 and
/// 3.5, which Patroni and APISIX read.
/// </summary>
public static class GatewayStatus
{
    /// <summary>Maps a gRPC status code to an HTTP status code in the same way as grpc-gateway.</summary>
    public static int HttpCode(StatusCode code) =>
        code switch
        {
            StatusCode.OK => 200,
            StatusCode.Cancelled => 499,
            StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
            StatusCode.Unauthenticated => 401,
            StatusCode.PermissionDenied => 403,
            StatusCode.NotFound => 404,
            StatusCode.AlreadyExists or StatusCode.Aborted => 409,
            StatusCode.ResourceExhausted => 429,
            StatusCode.Unimplemented => 501,
            StatusCode.Unavailable => 503,
            StatusCode.DeadlineExceeded => 504,
            _ => 500,
        };

    public static void Write(Utf8JsonWriter json, Status status)
    {
        json.WriteStartObject();
        json.WriteString("error", status.Detail);
        json.WriteNumber("code", (int)status.StatusCode);
        json.WriteString("message", status.Detail);
        json.WriteEndObject();
    }
}
