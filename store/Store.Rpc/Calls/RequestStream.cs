using Grpc.Core;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>
/// Reads the requests of a duplex stream. Each request passes through the pipeline before the handler receives it.
/// </summary>
public sealed class RequestStream<TRequest>(RpcCall call) : IAsyncStreamReader<TRequest>
    where TRequest : class
{
    public TRequest Current => (TRequest)call.Request!;

    /// <summary>Advances to the next request. Returns <c>false</c> at the end of the stream.</summary>
    /// <exception cref="RpcException">A pipeline stage rejected the request.</exception>
    public async Task<bool> MoveNext(CancellationToken cancellationToken) =>
        await ReadAsync(cancellationToken) switch
        {
            null => false,
            StoreError.None => true,
            var rejection => throw StatusMapping.ToException(rejection.Value),
        };

    /// <summary>
    /// Reads the next request. Unlike <see cref="MoveNext"/>, this method does not throw if the request is rejected.
    /// Use it for protocols that report a rejection in a response and keep the stream open.
    /// </summary>
    /// <returns>
    /// The reason why <see cref="Current"/> was rejected, <see cref="StoreError.None"/> if it was accepted, or
    /// <c>null</c> at the end of the stream.
    /// </returns>
    /// <exception cref="RpcException">The message is malformed.</exception>
    public async ValueTask<StoreError?> ReadAsync(CancellationToken cancellationToken)
    {
        var result = await call.Stream!.ReceiveAsync(cancellationToken);
        if (result.Failed && (result.Error == StoreError.None || call.Request is null))
            throw new RpcException(result.Status);
        return call.Request is null ? null : result.Error;
    }
}
