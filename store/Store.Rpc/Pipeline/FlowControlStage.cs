using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>Charges the memory of a call to its client and acquires a permit from the request limiter.</summary>
sealed class FlowControlStage(INode node, FlowController flow) : RpcStage
{
    /// <summary>The memory that a stream needs in addition to that of a unary call.</summary>
    const int StreamBytes = ConnectionMemory.CallBytes / 2;

    /// <summary>
    /// A long-running handler keeps its request and what it derives from it, such as a watched range.
    /// </summary>
    const int RetainedCopies = 3;

    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        // For the gateway, the outer HTTP request already marks the connection as active.
        if (!call.IsViaGateway)
            call.Connection?.Activity.Begin();
        // Even unauthenticated clients can open streams, so a stream counts as a pending call until its first request
        // is authenticated.
        if (call.Stream is not null)
            call.Pending = ClientConnection.BeginPartialRequest(call.Http);
        var bytes = ConnectionMemory.CallBytes + call.HeaderBytes + (call.Stream is null ? 0 : StreamBytes);
        var use = call.Method.Flow == FlowClass.LongRunning ? MemoryUse.LongLived : MemoryUse.Request;
        return call.TryCharge(bytes, use) ? default : new(StoreError.TooManyRequests);
    }

    /// <summary>
    /// Acquires the permit after the message is complete. Otherwise, a client that never finishes its requests could
    /// block all other clients with the same identity.
    /// </summary>
    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        var bytes = call.RequestBytes;
        if (call.Method.Flow != FlowClass.LongRunning)
            call.ChargeRequest(Math.Min(bytes, GrpcFrame.SmallMessageBytes));
        else if (call.Method.IsDuplex || call.TryCharge(0))
            call.ChargeRequest(RetainedCopies * bytes);
        else
            return new(StoreError.TooManyRequests);
        // Skip the limiter while there is no leader. Most requests are then blocked until a leader is elected, and
        // requests that can still be served must not queue behind them.
        if (call.Method.Flow != FlowClass.Limited || !node.HasLeader)
            return default;
        var client = call.Client;
        var cost = Scheduler.SeatsFor(bytes);
        if (!flow.Scheduler.Seats.TryAcquire(client, cost, call, out var permit))
            return flow.Scheduler.Seats.IsQueueFull(client) ? new(StoreError.TooManyRequests) : WaitAsync(call, cost);
        HoldUntilSent(call, permit);
        return default;
    }

    public override void OnRequestChecked(RpcCall call, RpcResult result)
    {
        if (call.Stream is null || !node.View.Auth.Enabled || (!result.Failed && !call.Credentials.IsAnonymous))
            EndPending(call);
        // Release the memory that was reserved for receiving the request. A large request keeps the reservation unless
        // another limit already covers its memory.
        if (
            call.Permit is not null
            || call.Method.Flow == FlowClass.LongRunning
            || call.RequestBytes <= GrpcFrame.SmallMessageBytes
        )
            EndIncoming(call);
    }

    public override void OnEnd(RpcCall call)
    {
        EndPending(call);
        EndIncoming(call);
        call.ReleaseWindow();
        call.ReleaseCharges();
        if (!call.IsViaGateway)
            call.Connection?.Activity.End();
    }

    async ValueTask<RpcResult> WaitAsync(RpcCall call, long cost)
    {
        HoldUntilSent(call, await call.AcquireAsync(flow.Scheduler.Seats, cost));
        return default;
    }

    /// <summary>
    /// Holds the permit until the response is sent, so that a large unread response counts the same as a running
    /// request.
    /// </summary>
    static void HoldUntilSent(RpcCall call, FairLimiter.Permit permit)
    {
        call.Permit = permit;
        call.Http.Response.OnCompleted(
            static call =>
            {
                ((RpcCall)call).Permit?.Dispose();
                return Task.CompletedTask;
            },
            call
        );
    }

    static void EndPending(RpcCall call)
    {
        call.Pending?.Dispose();
        call.Pending = null;
    }

    static void EndIncoming(RpcCall call)
    {
        call.Incoming?.Dispose();
        call.Incoming = null;
    }
}
