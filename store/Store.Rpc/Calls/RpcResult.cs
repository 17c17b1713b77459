using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>
/// The outcome of a stage or a handler: an error, a response, or neither (the default value). Expected errors are
/// returned as values, because throwing an exception costs more than a Put.
/// </summary>
public readonly struct RpcResult
{
    /// <summary>An <see cref="IMessage"/>, an <see cref="EncodedResponse"/> or a <see
    /// cref="Grpc.Core.Status"/>.</summary>
    readonly object? value;
    readonly IDisposable? ownedResource;

    RpcResult(StoreError error, object? value, IDisposable? ownedResource = null)
    {
        Error = error;
        this.value = value;
        this.ownedResource = ownedResource;
    }

    /// <summary>
    /// The store error. It is <see cref="StoreError.None"/> if the operation succeeded or if the failure is described
    /// by a gRPC status instead.
    /// </summary>
    public StoreError Error { get; }

    public bool Failed => Error != StoreError.None || value is Status;

    public Status Status => value is Status status ? status : StatusMapping.ToStatus(Error);

    public IMessage? Message => value as IMessage;

    public EncodedResponse? Encoded => value as EncodedResponse;

    public static RpcResult Of(IMessage message) => new(StoreError.None, message);

    public static RpcResult Of(EncodedResponse response) => new(StoreError.None, response, response);

    /// <summary>
    /// Creates a failure with the status code Unknown, which etcd uses for all errors that have no specific code.
    /// </summary>
    public static RpcResult Unknown(string text) => new Status(StatusCode.Unknown, text);

    public static implicit operator RpcResult(StoreError error) => new(error, null);

    public static implicit operator RpcResult(Status error) => new(StoreError.None, error);

    /// <summary>Returns the same failure with the status code Unknown.</summary>
    public RpcResult AsUnknown() => Unknown(Status.Detail);

    /// <summary>Returns a copy of this result that owns the resource until <see cref="Release"/> is called.</summary>
    public RpcResult WithResource(IDisposable resource) => new(Error, value, resource);

    /// <summary>
    /// Returns a new result with a different message. The new result takes ownership of this result's resource.
    /// </summary>
    public RpcResult WithMessage(IMessage message) => new(Error, message, ownedResource);

    /// <summary>
    /// Releases the resource of this result. It is called once, after the response has been written or discarded.
    /// </summary>
    public void Release() => ownedResource?.Dispose();
}
