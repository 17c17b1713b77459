using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;

namespace Store.Server;

/// <summary>
/// Counts the messages of streams and their bytes, and tells what ends one unexpectedly. A message that cannot be read
/// is the client's mistake, answered and not logged (<see cref="StreamRequests"/>). Anything else is ours, and logged
/// as a whole.
/// </summary>
sealed class StreamFaults(INode loop, ILoggerFactory logging) : Interceptor
{
    readonly ILogger logger = logging.CreateLogger("Store.Requests");

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    )
    {
        var metrics = GrpcMetrics.Of(context.Method);
        metrics?.Received();
        TrafficMetrics.ReceivedBytes.Add(BytesOf(request));
        return GuardAsync(context, () =>
            continuation(request, new Counted<TResponse>(responseStream, metrics), context)
        );
    }

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    )
    {
        var metrics = GrpcMetrics.Of(context.Method);
        return GuardAsync(context, () =>
            continuation(
                new CountedRequests<TRequest>(requestStream, metrics),
                new Counted<TResponse>(responseStream, metrics),
                context
            )
        );
    }

    async Task GuardAsync(ServerCallContext context, Func<Task> stream)
    {
        try
        {
            await stream();
        }
        catch (SendTimeoutException exception)
        {
            context.GetHttpContext().Abort();
            throw new RpcException(new(StatusCode.Unavailable, exception.Message));
        }
        catch (Exception exception)
            when (exception is not (RpcException or OperationCanceledException or IOException)
                && !context.CancellationToken.IsCancellationRequested
            )
        {
            throw new RpcException(FailedRequests.StatusOf(exception, context.Method, loop, logger));
        }
    }

    /// <summary>With the prefix, as those of unary calls are counted.</summary>
    static int BytesOf(object message) => GrpcFrame.PrefixBytes + ((IMessage)message).CalculateSize();

    sealed class CountedRequests<T>(IAsyncStreamReader<T> requests, GrpcMetrics? metrics) : IAsyncStreamReader<T>
        where T : class
    {
        public T Current => requests.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await requests.MoveNext(cancellationToken))
                return false;
            metrics?.Received();
            TrafficMetrics.ReceivedBytes.Add(BytesOf(Current));
            return true;
        }
    }

    sealed class Counted<T>(IServerStreamWriter<T> responses, GrpcMetrics? metrics) : IServerStreamWriter<T>
        where T : class
    {
        public WriteOptions? WriteOptions
        {
            get => responses.WriteOptions;
            set => responses.WriteOptions = value;
        }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            metrics?.Sent();
            TrafficMetrics.SentBytes.Add(BytesOf(message));
            return responses.WriteAsync(message, cancellationToken);
        }
    }
}
