using System.Buffers;
using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Store.Rpc.Audit;
using Store.Rpc.SlowLog;
using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Calls;

/// <summary>Describes an RPC to the pipeline. Each instance is one row of the <see cref="MethodTable"/>.</summary>
public abstract class RpcMethod
{
    /// <summary>Initializes the method from its protobuf descriptor.</summary>
    /// <param name="request">
    /// The request type. The request type and the call type together identify the method in its .proto file.
    /// </param>
    /// <param name="routes">The method's paths in the JSON gateway, relative to /v3/.</param>
    protected RpcMethod(
        MessageDescriptor request,
        MethodType type,
        AccessRule access,
        MethodTraits traits,
        ImmutableArray<string> routes
    )
    {
        Descriptor = FindDescriptor(request, type);
        Type = type;
        Access = access;
        Traits = traits;
        Routes = routes;
        Path = $"/{Descriptor.Service.FullName}/{Descriptor.Name}";
        Flow = type == MethodType.Unary ? FlowClass.Limited : FlowClass.LongRunning;
        // Discard unknown fields, which would otherwise use up to 65 times their encoded size in memory.
        Parser = request.Parser.WithDiscardUnknownFields(true);
        Metrics = Has(MethodTraits.Unmetered) ? null : GrpcMetrics.For(Descriptor, Has(MethodTraits.Timed));
    }

    public MethodDescriptor Descriptor { get; }

    /// <summary>The gRPC path of the method, such as "/etcdserverpb.KV/Put".</summary>
    public string Path { get; }

    public MethodType Type { get; }

    public bool IsDuplex => Type == MethodType.DuplexStreaming;

    public AccessRule Access { get; }

    public MethodTraits Traits { get; }

    public ImmutableArray<string> Routes { get; }

    public FlowClass Flow { get; init; }

    public AuditPolicy Audit { get; init; }

    /// <summary>
    /// An optional check that runs before the request is decoded. It is used for messages that can be much larger in
    /// memory than on the wire.
    /// </summary>
    public Func<ReadOnlySequence<byte>, RpcCall, StoreError>? BeforeDecoding { get; init; }

    /// <summary>Extracts the key that is reported in the slow request log.</summary>
    public KeyFinder? SlowLogKey { get; init; }

    public MessageParser Parser { get; }

    public GrpcMetrics? Metrics { get; }

    public bool Has(MethodTraits trait) => (Traits & trait) != MethodTraits.None;

    /// <summary>
    /// Returns the permission to check for a request. If <paramref name="request"/> is <c>null</c>, returns the
    /// permission to check at the start of the call.
    /// </summary>
    public RequiredAccess? RequiredAccessOf(IMessage? request) =>
        request is null ? (IsDuplex ? Access.PerCall : null)
        : Access.PerRequest is { } perRequest ? perRequest(request)
        : IsDuplex ? null
        : Access.PerCall;

    public RpcResult Denial(StoreError error) =>
        Has(MethodTraits.UntypedErrors) ? ((RpcResult)error).AsUnknown() : error;

    public abstract RpcResult Check(IMessage request);

    public abstract bool IsServedByLearners(IMessage? request);

    public abstract AuditSubject? AuditSubjectOf(IMessage request);

    public abstract ValueTask<RpcResult> InvokeAsync(RpcCall call);

    static MethodDescriptor FindDescriptor(MessageDescriptor request, MethodType type)
    {
        var methods = request.File.Services.SelectMany(service => service.Methods);
        var matches = methods.Where(method => method.InputType == request && TypeOf(method) == type).ToList();
        return matches.Count == 1
            ? matches[0]
            : throw new InvalidOperationException(
                $"expected exactly one {type} RPC in {request.File.Name} with request type {request.Name}, but found"
                    + $" {matches.Count}"
            );
    }

    static MethodType TypeOf(MethodDescriptor method) =>
        (method.IsClientStreaming, method.IsServerStreaming) switch
        {
            (false, false) => MethodType.Unary,
            (false, true) => MethodType.ServerStreaming,
            (true, false) => MethodType.ClientStreaming,
            _ => MethodType.DuplexStreaming,
        };
}

/// <summary>Adds the properties of a method that depend on its request type.</summary>
public abstract class RpcMethod<TRequest>(
    MethodType type,
    AccessRule access,
    MethodTraits traits,
    ImmutableArray<string> routes
) : RpcMethod(new TRequest().Descriptor, type, access, traits, routes)
    where TRequest : class, IMessage, new()
{
    /// <summary>Rejects malformed requests. As in etcd, validation runs before authentication.</summary>
    public Func<TRequest, RpcResult>? Validate { get; init; }

    /// <summary>
    /// Selects the requests that learners serve, for methods that are only partly available on learners.
    /// </summary>
    public Func<TRequest, bool>? LearnerFilter { get; init; }

    /// <summary>
    /// Returns the request details that the audit log records. The default is the keys and the lease that the
    /// permission check covers.
    /// </summary>
    public Func<TRequest, AuditSubject?>? Subject { get; init; }

    public override RpcResult Check(IMessage request) => Validate?.Invoke((TRequest)request) ?? default;

    public override bool IsServedByLearners(IMessage? request) =>
        Has(MethodTraits.OnLearners) || (request is TRequest typed && LearnerFilter?.Invoke(typed) == true);

    public override AuditSubject? AuditSubjectOf(IMessage request) =>
        Subject is not null ? Subject((TRequest)request)
        : IsDuplex && Access.PerRequest is null ? null
        : new(request, Access.PerRequest?.Invoke(request));
}

public sealed class Unary<TRequest>(
    Func<TRequest, RpcCall, ValueTask<RpcResult>> handler,
    AccessRule access,
    MethodTraits traits,
    params ImmutableArray<string> routes
) : RpcMethod<TRequest>(MethodType.Unary, access, traits, routes)
    where TRequest : class, IMessage, new()
{
    public override ValueTask<RpcResult> InvokeAsync(RpcCall call) => handler((TRequest)call.Request!, call);
}

/// <summary>
/// A method with one request and a stream of responses. Its handler writes the responses to
/// <see cref="RpcCall.Stream"/> and reports errors by throwing an <see cref="RpcException"/>.
/// </summary>
public sealed class ServerStream<TRequest>(
    Func<TRequest, RpcCall, Task> handler,
    AccessRule access,
    MethodTraits traits,
    params ImmutableArray<string> routes
) : RpcMethod<TRequest>(MethodType.ServerStreaming, access, traits, routes)
    where TRequest : class, IMessage, new()
{
    public override async ValueTask<RpcResult> InvokeAsync(RpcCall call)
    {
        await handler((TRequest)call.Request!, call);
        return default;
    }
}

/// <summary>
/// A method with a stream of requests and a stream of responses. Its handler reports errors by throwing an
/// <see cref="RpcException"/>.
/// </summary>
public sealed class Duplex<TRequest>(
    Func<RequestStream<TRequest>, RpcCall, Task> handler,
    AccessRule access,
    MethodTraits traits,
    params ImmutableArray<string> routes
) : RpcMethod<TRequest>(MethodType.DuplexStreaming, access, traits, routes)
    where TRequest : class, IMessage, new()
{
    public override async ValueTask<RpcResult> InvokeAsync(RpcCall call)
    {
        await handler(new(call), call);
        return default;
    }
}
