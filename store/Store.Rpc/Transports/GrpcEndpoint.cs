using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Pipeline;

namespace Store.Rpc.Transports;

/// <summary>
/// Passes calls to the pipeline. Unary calls use <see cref="UnaryTransport"/>. Streams use Grpc.AspNetCore, which
/// handles their deadlines, response messages, and trailers.
/// </summary>
public sealed class GrpcEndpoint
{
    static readonly Marshaller<IMessage> Responses = Marshallers.Create<IMessage>(
        static (message, context) =>
        {
            context.SetPayloadLength(message.CalculateSize());
            message.WriteTo(context.GetBufferWriter());
            context.Complete();
        },
        static _ => throw new NotSupportedException("requests are read by the pipeline")
    );

    readonly RpcPipeline pipeline;
    readonly UnaryTransport unary;
    readonly RequestDelegate streams;

    /// <summary>Creates the endpoint and binds the streaming methods.</summary>
    /// <param name="services">A provider that contains the services registered by <see cref="AddServices"/>.</param>
    public GrpcEndpoint(MethodTable table, RpcPipeline pipeline, SendTimeout timeout, IServiceProvider services)
    {
        this.pipeline = pipeline;
        unary = new(pipeline, timeout);
        // Every stream is bound as duplex, so that Grpc.AspNetCore does not read a request before the pipeline runs.
        var definition = ServerServiceDefinition.CreateBuilder();
        foreach (var method in table.Methods.Where(row => row.Type != MethodType.Unary).Select(row => row.Descriptor))
            definition.AddMethod(
                new Method<IMessage, IMessage>(
                    MethodType.DuplexStreaming,
                    method.Service.FullName,
                    method.Name,
                    Responses,
                    Responses
                ),
                ServeStreamAsync
            );
        streams = new ApplicationBuilder(services)
            .UseRouting()
            .UseEndpoints(routes => routes.MapGrpcService(definition.Build()))
            .Build();
    }

    public static void AddServices(IServiceCollection services) =>
        services
            .AddRouting()
            .AddGrpc(grpc =>
            {
                grpc.MaxSendMessageSize = null;
                grpc.IgnoreUnknownServices = true;
            });

    public Task ServeAsync(RpcCall call)
    {
        if (call.Method.Type == MethodType.Unary)
            return unary.ServeAsync(call);
        call.Http.Features.Set(call);
        return streams(call.Http);
    }

    async Task ServeStreamAsync(
        IAsyncStreamReader<IMessage> unused,
        IServerStreamWriter<IMessage> responses,
        ServerCallContext context
    )
    {
        var call = context.GetHttpContext().Features.GetRequiredFeature<RpcCall>();
        await pipeline.RunAsync(call, responses, context);
        context.Status = call.Status;
    }
}
