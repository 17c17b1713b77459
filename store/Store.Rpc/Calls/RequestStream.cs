using Grpc.Core;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>The requests of a duplex stream. Each one has passed through the pipeline before the handler gets
/// it.</summary>
public sealed class RequestStream<TRequest>(RpcCall call) : IAsyncStreamReader<TRequest>
    where TRequest : class
{
    public TRequest Current => (TRequest)call.Request!;

    /// <exception cref="RpcException">A stage has rejected the request.</exception>
    public async Task<bool> MoveNext(CancellationToken cancellationToken) =>
        await ReadAsync(cancellationToken) switch
        {
            null => false,
            StoreError.None => true,
            var rejection => throw StatusMapping.ToException(rejection.Value),
        };

    /// <summary>For protocols that report a rejected request in a response, and continue.</summary>
    /// <returns>Why <see cref="Current"/> was rejected, or None. Null at the end of the stream.</returns>
    /// <exception cref="RpcException">The message is malformed.</exception>
    public async ValueTask<StoreError?> ReadAsync(CancellationToken cancellationToken)
    {
        var result = await call.Stream!.ReceiveAsync(cancellationToken);
        if (result.Failed && (result.Error == StoreError.None || call.Request is null))
            throw new RpcException(result.Status);
        return call.Request is null ? null : result.Error;
    }
}
