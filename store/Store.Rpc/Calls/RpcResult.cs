using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>The outcome of a stage or a handler: an error, a response, or neither (the default value). Expected errors
/// are values, because an exception costs more than a Put.</summary>
public readonly struct RpcResult
{
    /// <summary>An <see cref="IMessage"/>, an <see cref="EncodedResponse"/> or a <see
    /// cref="Grpc.Core.Status"/>.</summary>
    readonly object? value;
    readonly IDisposable? held;

    RpcResult(StoreError error, object? value, IDisposable? held = null) =>
        (Error, this.value, this.held) = (error, value, held);

    /// <summary>None also for a failure that has its own status.</summary>
    public StoreError Error { get; }

    public bool Failed => Error != StoreError.None || value is Status;

    public Status Status => value is Status status ? status : StatusMapping.ToStatus(Error);

    public IMessage? Message => value as IMessage;

    public EncodedResponse? Encoded => value as EncodedResponse;

    public static RpcResult Of(IMessage message) => new(StoreError.None, message);

    public static RpcResult Of(EncodedResponse response) => new(StoreError.None, response, response);

    /// <summary>A failure with the code Unknown, which etcd uses for all errors without a code of their own.</summary>
    public static RpcResult Unknown(string text) => new Status(StatusCode.Unknown, text);

    public static implicit operator RpcResult(StoreError error) => new(error, null);

    public static implicit operator RpcResult(Status error) => new(StoreError.None, error);

    /// <summary>Returns the same failure with the code Unknown.</summary>
    public RpcResult AsUnknown() => Unknown(Status.Detail);

    /// <summary>Returns the same message, which holds the resource until <see cref="Release"/>.</summary>
    public RpcResult Holding(IDisposable resource) => new(Error, value, resource);

    /// <summary>Returns another message, which takes over this result's resource.</summary>
    public RpcResult With(IMessage message) => new(Error, message, held);

    /// <summary>Called once, after the response was written or discarded.</summary>
    public void Release() => held?.Dispose();
}
