using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;

namespace Store.Rpc.Calls;

/// <summary>Writes the responses of a streaming call and manages its lifetime.</summary>
public sealed class RpcStream : IServerStreamWriter<IMessage>, IAsyncDisposable
{
    readonly IServerStreamWriter<IMessage> responses;
    readonly GrpcMetrics? metrics;
    readonly Func<CancellationToken, ValueTask<RpcResult>> receive;
    readonly CancellationTokenSource ended;
    readonly List<(
        StoreError Reason,
        CancellationTokenRegistration Registration,
        CancellationToken Token
    )> terminationConditions = [];
    readonly SemaphoreSlim receiving = new(initialCount: 1);

    /// <summary>Creates the stream of a call.</summary>
    /// <param name="receive">Reads the next request into the call and runs the pipeline stages on it.</param>
    public RpcStream(
        ServerCallContext context,
        IServerStreamWriter<IMessage> responses,
        GrpcMetrics? metrics,
        Func<CancellationToken, ValueTask<RpcResult>> receive
    )
    {
        Context = context;
        this.responses = responses;
        this.metrics = metrics;
        this.receive = receive;
        ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        Ended = ended.Token;
    }

    public ServerCallContext Context { get; }

    /// <summary>
    /// The permissions that the pipeline has granted to this stream, or <c>null</c> for a public method.
    /// </summary>
    public StreamAuthorization? Authorization { get; set; }

    /// <summary>The keyspace to which responses are translated, in place, when they are written.</summary>
    public Keyspace Keyspace { get; set; } = Keyspace.Whole;

    public bool IsAuthorized => Authorization?.IsValid != false;

    /// <summary>
    /// Returns whether the cluster has stopped serving the history that the stream was opened on. Ending a stream is
    /// asynchronous, so a watch checks this after it has read events and before it sends them.
    /// </summary>
    public Func<bool> IsOutdated { get; set; } = static () => false;

    public CancellationToken Ended { get; }

    /// <summary>The token after whose cancellation no further message is started.</summary>
    public CancellationToken Stopped { get; set; }

    /// <summary>
    /// The reason why the stream was terminated, or <c>null</c> if it is still open or was closed by its handler.
    /// </summary>
    public StoreError? EndReason
    {
        get
        {
            if (Context.CancellationToken.IsCancellationRequested)
                return Context.Deadline <= DateTime.UtcNow ? StoreError.DeadlineExceeded : StoreError.RequestCanceled;
            foreach (var ending in terminationConditions)
                if (ending.Token.IsCancellationRequested)
                    return ending.Reason;
            return IsOutdated() ? StoreError.ClusterFenced
                : IsAuthorized ? null
                : StoreError.AuthorizationRevoked;
        }
    }

    public WriteOptions? WriteOptions
    {
        get => responses.WriteOptions;
        set => responses.WriteOptions = value;
    }

    /// <summary>
    /// Terminates the stream with the given error when the token is canceled. If several tokens are canceled, the error
    /// that was registered first is reported.
    /// </summary>
    public void EndWhen(StoreError reason, CancellationToken token) =>
        terminationConditions.Add((reason, token.Register(ended.Cancel), token));

    public Task EndAsync() => ended.CancelAsync();

    /// <summary>
    /// Checks that the stream is still authorized. Handlers call this method after reading data and before sending it.
    /// </summary>
    /// <exception cref="RpcException">The caller has lost a permission since the stream was authorized.</exception>
    public void ThrowIfRevoked() => Authorization?.ThrowIfRevoked();

    /// <summary>Must be called before each message by a handler that writes to the response body itself.</summary>
    /// <exception cref="RpcException">The server is stopping, and the time to complete the call has passed.</exception>
    public void ThrowIfStopped()
    {
        if (Stopped.IsCancellationRequested)
            throw StatusMapping.ToException(StoreError.Stopped);
    }

    public async ValueTask<RpcResult> ReceiveAsync(CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(Ended, cancellationToken);
        await receiving.WaitAsync(linked.Token);
        try
        {
            return await receive(linked.Token);
        }
        finally
        {
            receiving.Release();
        }
    }

    public Task WriteAsync(IMessage message) => WriteAsync(message, CancellationToken.None);

    /// <summary>Sends a message. It is translated in place for a tenant, so it must not be used again.</summary>
    public Task WriteAsync(IMessage message, CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        Keyspace.TranslateResponse(message);
        metrics?.Sent();
        TrafficMetrics.SentBytes.Add(message.CalculateSize());
        return responses.WriteAsync(message, cancellationToken);
    }

    /// <summary>
    /// Closes the stream and waits for any read in progress. Kestrel reuses the request body reader for the next call
    /// on the connection, so an outstanding read would consume that call's data.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        await receiving.WaitAsync();
        foreach (var ending in terminationConditions)
            await ending.Registration.DisposeAsync();
        Authorization?.Dispose();
        receiving.Dispose();
        ended.Dispose();
    }
}
