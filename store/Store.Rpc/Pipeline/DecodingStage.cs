using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Calls;
using Store.State;
using Store.State.Requests;

namespace Store.Rpc.Pipeline;

/// <summary>Decodes the request once for all later stages and the handler.</summary>
sealed class DecodingStage : RpcStage
{
    /// <summary>Only transactions and the uploads of administrators have longer lists.</summary>
    const int MaxElements = 2_000;

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        try
        {
            var error = call.Method.BeforeDecoding?.Invoke(call.Payload, call) ?? LimitElements(call);
            if (error == StoreError.None)
                call.Request = call.Method.Parser.ParseFrom(call.Payload);
            return new(error);
        }
        catch (InvalidProtocolBufferException exception)
        {
            return new(Malformed(call, exception));
        }
        finally
        {
            call.Payload = default;
            call.Http.Request.BodyReader.AdvanceTo(call.PayloadEnd);
            call.PayloadEnd = default;
            call.ReleaseWindow();
        }
    }

    static StoreError LimitElements(RpcCall call)
    {
        var isAuthorizedUpload = call.Method.IsDuplex && call.Method.RequiredAccessOf(null) is not null;
        return
            call.Payload.Length > MaxElements
            && !isAuthorizedUpload
            && ElementCount.Count(call.Method.Descriptor.InputType, call.Payload, MaxElements) > MaxElements
            ? StoreError.RequestTooLarge
            : StoreError.None;
    }

    /// <summary>
    /// Returns the status for a malformed message. grpc-go uses different messages for unary calls and streams.
    /// </summary>
    public static Status Malformed(RpcCall call, Exception exception) =>
        new(
            StatusCode.Internal,
            call.Stream is null
                ? "grpc: error unmarshalling request: " + exception.Message
                : "grpc: failed to unmarshal the received message: " + exception.Message
        );
}
