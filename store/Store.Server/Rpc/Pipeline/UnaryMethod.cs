using System.Buffers;
using Google.Protobuf;

namespace Store.Server;

/// <summary>One unary RPC: how to read its request and what answers it.</summary>
abstract class UnaryMethod(string path)
{
    /// <summary>"/etcdserverpb.KV/Put".</summary>
    public string Path => path;

    /// <summary>See <see cref="MayWait"/>.</summary>
    public bool WaitsForOthers { get; } = MayWait(path);

    public GrpcMetrics Metrics { get; } =
        GrpcMetrics.Of(path) ?? throw new ArgumentException($"{path} is no method of etcd's services", nameof(path));

    /// <summary>
    /// Who wants a lock or an office, or looks at one, waits for other clients, for hours perhaps. That is no work, and
    /// whoever ends the wait must not stand behind it. So the call has no turn: each of its steps takes one
    /// (<see cref="LockQueue"/>).
    /// </summary>
    public static bool MayWait(string path) =>
        path is "/v3lockpb.Lock/Lock" or "/v3electionpb.Election/Campaign" or "/v3electionpb.Election/Observe";

    /// <summary>The message is read before the first await: its memory may be reused when this returns.</summary>
    /// <exception cref="InvalidProtocolBufferException">The bytes are no such message.</exception>
    public abstract ValueTask<RpcResult> CallAsync(ReadOnlySequence<byte> message, RpcCall call);

    public static UnaryMethod Of<TRequest>(
        string service,
        string name,
        MessageParser<TRequest> parser,
        Func<TRequest, RpcCall, ValueTask<RpcResult>> handler
    )
        where TRequest : IMessage<TRequest> => At($"/etcdserverpb.{service}/{name}", parser, handler);

    /// <summary>For services outside etcd's main package.</summary>
    public static UnaryMethod At<TRequest>(
        string path,
        MessageParser<TRequest> parser,
        Func<TRequest, RpcCall, ValueTask<RpcResult>> handler
    )
        where TRequest : IMessage<TRequest> =>
        // Fields that nobody knows would be kept, and take thirty times their length.
        new Typed<TRequest>(path, parser.WithDiscardUnknownFields(true), handler);

    /// <summary>For a handler that reads the message by itself.</summary>
    public static UnaryMethod Of(
        string service,
        string name,
        Func<ReadOnlySequence<byte>, RpcCall, ValueTask<RpcResult>> handler
    ) => new Raw($"/etcdserverpb.{service}/{name}", handler);

    sealed class Raw(string path, Func<ReadOnlySequence<byte>, RpcCall, ValueTask<RpcResult>> handler)
        : UnaryMethod(path)
    {
        public override ValueTask<RpcResult> CallAsync(ReadOnlySequence<byte> message, RpcCall call) =>
            handler(message, call);
    }

    sealed class Typed<TRequest>(
        string path,
        MessageParser<TRequest> parser,
        Func<TRequest, RpcCall, ValueTask<RpcResult>> handler
    ) : UnaryMethod(path)
        where TRequest : IMessage<TRequest>
    {
        public override ValueTask<RpcResult> CallAsync(ReadOnlySequence<byte> message, RpcCall call) =>
            handler(parser.ParseFrom(message), call);
    }
}
