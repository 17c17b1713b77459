using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>The response side and the lifetime of a streaming call.</summary>
public sealed class RpcStream : IServerStreamWriter<IMessage>, IAsyncDisposable
{
    readonly IServerStreamWriter<IMessage> responses;
    readonly GrpcMetrics? metrics;
    readonly Func<CancellationToken, ValueTask<RpcResult>> receive;
    readonly CancellationTokenSource ended;
    readonly List<(StoreError Reason, CancellationTokenRegistration Registration, CancellationToken Token)> endings =
    [];
    readonly SemaphoreSlim receiving = new(1);

    /// <param name="receive">Reads the next request into the call, and runs the pipeline's stages on it.</param>
    public RpcStream(
        ServerCallContext context,
        IServerStreamWriter<IMessage> responses,
        GrpcMetrics? metrics,
        Func<CancellationToken, ValueTask<RpcResult>> receive
    )
    {
        (Context, this.responses, this.metrics, this.receive) = (context, responses, metrics, receive);
        ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        Ended = ended.Token;
    }

    public ServerCallContext Context { get; }

    /// <summary>Everything that the pipeline has granted to this stream. Null for a public method.</summary>
    public StreamAuthorization? Authorization { get; set; }

    public bool IsAuthorized => Authorization?.IsValid != false;

    public CancellationToken Ended { get; }

    /// <summary>Why the stream has ended. Null if it is still open, or if its handler has ended it.</summary>
    public StoreError? EndReason
    {
        get
        {
            if (Context.CancellationToken.IsCancellationRequested)
                return Context.Deadline <= DateTime.UtcNow ? StoreError.DeadlineExceeded : StoreError.RequestCanceled;
            foreach (var ending in endings)
                if (ending.Token.IsCancellationRequested)
                    return ending.Reason;
            return IsAuthorized ? null : StoreError.AuthorizationRevoked;
        }
    }

    public WriteOptions? WriteOptions
    {
        get => responses.WriteOptions;
        set => responses.WriteOptions = value;
    }

    /// <summary>Ends the stream with this error when the token is canceled. Earlier reasons take precedence.</summary>
    public void EndWhen(StoreError reason, CancellationToken token) =>
        endings.Add((reason, token.Register(ended.Cancel), token));

    public Task EndAsync() => ended.CancelAsync();

    /// <summary>Handlers call this after they have read data and before they send it.</summary>
    /// <exception cref="RpcException">The caller has lost a permission since the stream was authorized.</exception>
    public void ThrowIfRevoked() => Authorization?.Require();

    public async ValueTask<RpcResult> ReceiveAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(Ended, cancellationToken);
        await receiving.WaitAsync(either.Token);
        try
        {
            return await receive(either.Token);
        }
        finally
        {
            receiving.Release();
        }
    }

    public Task WriteAsync(IMessage message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(IMessage message, CancellationToken cancellationToken)
    {
        metrics?.Sent();
        TrafficMetrics.SentBytes.Add(GrpcFrame.PrefixBytes + message.CalculateSize());
        return responses.WriteAsync(message, cancellationToken);
    }

    /// <summary>Waits for a read that is still running. Kestrel reuses the request body's reader for the connection's
    /// next call, so such a read would consume that call's data.</summary>
    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        await receiving.WaitAsync();
        foreach (var ending in endings)
            await ending.Registration.DisposeAsync();
        Authorization?.Dispose();
        receiving.Dispose();
        ended.Dispose();
    }
}
