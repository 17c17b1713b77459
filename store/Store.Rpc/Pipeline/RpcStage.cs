using Store.Rpc.Calls;

namespace Store.Rpc.Pipeline;

/// <summary>
/// The base class for the stages of the <see cref="RpcPipeline"/>. A stage overrides only the callbacks that it needs.
/// The callbacks run for unary calls, streams, and gateway calls. A callback returns a failed result to reject the call
/// or the request, or the default value to continue processing.
/// </summary>
/// <remarks>
/// Stage instances are shared by all calls. Stages avoid async methods when they can complete synchronously.
/// </remarks>
abstract class RpcStage
{
    /// <summary>Called when a call starts. Only its headers are available at this point.</summary>
    public virtual ValueTask<RpcResult> OnStartAsync(RpcCall call) => default;

    /// <summary>Called when a request message arrives. For a duplex stream, it is called once per message.</summary>
    public virtual ValueTask<RpcResult> OnRequestAsync(RpcCall call) => default;

    /// <summary>Called after all stages have accepted the request or one stage has rejected it.</summary>
    public virtual void OnRequestChecked(RpcCall call, RpcResult result) { }

    /// <summary>
    /// Called after a unary handler has succeeded. A stage that discards the response must release it.
    /// </summary>
    public virtual RpcResult OnResponse(RpcCall call, RpcResult response) => response;

    /// <summary>
    /// Called after the call has completed and <see cref="RpcCall.Status"/> has been set. All stages that were started
    /// are called, in reverse order.
    /// </summary>
    public virtual void OnEnd(RpcCall call) { }
}
