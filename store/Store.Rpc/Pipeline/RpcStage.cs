using Store.Rpc.Calls;

namespace Store.Rpc.Pipeline;

/// <summary>
/// One concern of the <see cref="RpcPipeline"/>. A stage overrides the events that it needs, and sees them for unary
/// calls, streams and the gateway alike. A failed result rejects the call or the request; the default continues.
/// </summary>
/// <remarks>Stages are shared by all calls. They avoid async methods where they can complete synchronously.</remarks>
abstract class RpcStage
{
    /// <summary>The call begins. Only its headers are known.</summary>
    public virtual ValueTask<RpcResult> OnStartAsync(RpcCall call) => default;

    /// <summary>A request message has arrived. A duplex stream raises this for each of its messages.</summary>
    public virtual ValueTask<RpcResult> OnRequestAsync(RpcCall call) => default;

    /// <summary>All stages have accepted the request, or one has rejected it.</summary>
    public virtual void OnRequestChecked(RpcCall call, RpcResult result) { }

    /// <summary>A unary handler has succeeded. A stage that discards the response must release it.</summary>
    public virtual RpcResult OnResponse(RpcCall call, RpcResult response) => response;

    /// <summary>The call has ended with <see cref="RpcCall.Status"/>. Raised in reverse order, for each stage that was
    /// started.</summary>
    public virtual void OnEnd(RpcCall call) { }
}
