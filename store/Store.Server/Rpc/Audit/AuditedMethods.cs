using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Store.Server;

/// <summary>Tells the audit what a unary call asks for.</summary>
sealed class AuditedMethod(UnaryMethod inner) : UnaryMethod(inner.Path)
{
    readonly MessageParser parser = EtcdServices
        .Descriptors.SelectMany(service => service.Methods)
        .Single(method => $"/{method.Service.FullName}/{method.Name}" == inner.Path)
        .InputType.Parser.WithDiscardUnknownFields(true);

    public override ValueTask<RpcResult> CallAsync(ReadOnlySequence<byte> message, RpcCall call)
    {
        AuditedCall.Of(call.Http)?.Take(parser.ParseFrom(message));
        return inner.CallAsync(message, call);
    }
}

/// <summary>The same for streams of answers. Those with many requests tell by themselves what each one came
/// to.</summary>
sealed class AuditedStreams : Interceptor
{
    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    )
    {
        if (request is IMessage message)
            AuditedCall.Of(context.GetHttpContext())?.TakeStream(message);
        return continuation(request, responseStream, context);
    }
}
