using System.Buffers;
using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Store.Rpc.Audit;
using Store.Rpc.SlowLog;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>One row of the <see cref="MethodTable"/>: everything that the pipeline knows about an RPC.</summary>
public abstract class RpcMethod
{
    /// <param name="request">With the type, it identifies the method in the .proto file that declares it.</param>
    /// <param name="routes">The method's paths in the JSON gateway, below /v3/.</param>
    protected RpcMethod(
        MessageDescriptor request,
        MethodType type,
        AccessRule access,
        MethodTraits traits,
        ImmutableArray<string> routes
    )
    {
        Descriptor = FindDescriptor(request, type);
        (Type, Access, Traits, Routes) = (type, access, traits, routes);
        Path = $"/{Descriptor.Service.FullName}/{Descriptor.Name}";
        Flow = type == MethodType.Unary ? FlowClass.Limited : FlowClass.LongRunning;
        // Retained unknown fields would take up to 65 times their encoded length.
        Parser = request.Parser.WithDiscardUnknownFields(true);
        Metrics = Has(MethodTraits.Unmetered) ? null : GrpcMetrics.Of(Descriptor, Has(MethodTraits.Timed));
    }

    public MethodDescriptor Descriptor { get; }

    /// <summary>For example "/etcdserverpb.KV/Put".</summary>
    public string Path { get; }

    public MethodType Type { get; }

    public bool IsDuplex => Type == MethodType.DuplexStreaming;

    public AccessRule Access { get; }

    public MethodTraits Traits { get; }

    public ImmutableArray<string> Routes { get; }

    public FlowClass Flow { get; init; }

    public AuditPolicy Audit { get; init; }

    /// <summary>Checks the encoded request, for messages whose decoded form can be much larger.</summary>
    public Func<ReadOnlySequence<byte>, RpcCall, StoreError>? BeforeDecoding { get; init; }

    /// <summary>Finds the key that the slow log shows.</summary>
    public KeyFinder? SlowLogKey { get; init; }

    public MessageParser Parser { get; }

    public GrpcMetrics? Metrics { get; }

    public bool Has(MethodTraits trait) => (Traits & trait) != MethodTraits.None;

    /// <summary>Returns the permission to check for a request, or at the start of the call if that is null.</summary>
    public RequiredAccess? RequiredAccessOf(IMessage? request) =>
        request is null ? (IsDuplex ? Access.OfCall : null)
        : Access.OfRequest is { } ofRequest ? ofRequest(request)
        : IsDuplex ? null
        : Access.OfCall;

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
                $"exactly one {type} RPC in {request.File.Name} must take {request.Name}, but {matches.Count} do"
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

/// <summary>The columns that depend on the request.</summary>
public abstract class RpcMethod<TRequest>(
    MethodType type,
    AccessRule access,
    MethodTraits traits,
    ImmutableArray<string> routes
) : RpcMethod(new TRequest().Descriptor, type, access, traits, routes)
    where TRequest : class, IMessage, new()
{
    /// <summary>Rejects a malformed request. As in etcd, this happens before authentication.</summary>
    public Func<TRequest, RpcResult>? Validate { get; init; }

    /// <summary>Selects the requests that learners serve, if they do not serve all.</summary>
    public Func<TRequest, bool>? OnLearnersIf { get; init; }

    /// <summary>What the audit log records. By default, the keys and the lease that the permission names.</summary>
    public Func<TRequest, AuditSubject?>? Subject { get; init; }

    public override RpcResult Check(IMessage request) => Validate?.Invoke((TRequest)request) ?? default;

    public override bool IsServedByLearners(IMessage? request) =>
        Has(MethodTraits.OnLearners) || (request is TRequest typed && OnLearnersIf?.Invoke(typed) == true);

    public override AuditSubject? AuditSubjectOf(IMessage request) =>
        Subject is not null ? Subject((TRequest)request)
        : IsDuplex && Access.OfRequest is null ? null
        : new(request, Access.OfRequest?.Invoke(request));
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

/// <summary>A method with one request and many responses. Its handler writes them to <see cref="RpcCall.Stream"/>, and
/// fails with an <see cref="RpcException"/>.</summary>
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

/// <summary>A method with many requests and responses. Its handler fails with an <see cref="RpcException"/>.</summary>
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
