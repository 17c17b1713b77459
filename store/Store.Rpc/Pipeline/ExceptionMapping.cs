using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State.Engine;
using Store.Telemetry.Throttling;

namespace Store.Rpc.Pipeline;

/// <summary>Converts an exception from a stage or a handler to the status of the call.</summary>
sealed partial class ExceptionMapping(INode node, ILogger logger)
{
    readonly TokenBucket failureLogLimiter = TokenBucket.ForLogLines(TimeProvider.System);

    /// <summary>
    /// Returns the status for an exception. Also resets the HTTP/2 stream if the client has disconnected or stalled.
    /// </summary>
    public Status Handle(RpcCall call, Exception exception)
    {
        switch (exception)
        {
            case RpcException rejection:
                foreach (var trailer in rejection.Trailers)
                    call.Stream?.Context.ResponseTrailers.Add(trailer);
                return rejection.Status;
            case SendTimeoutException when call.Stream is not null:
                call.Http.Abort();
                return new(StatusCode.Unavailable, exception.Message);
            case var _ when call.Stream?.EndReason is { } reason:
                return StatusMapping.ToStatus(reason);
            case OperationCanceledException or IOException:
                call.Http.Abort();
                return new(StatusCode.Cancelled, "context canceled");
            // The storage engine has already logged the corruption.
            case EngineException { IsCorruption: true }:
                return StatusMapping.ToStatus(node.CorruptReadError);
            default:
                if (failureLogLimiter.TryAcquire(out var suppressed))
                    RequestFailed(logger, call.Method.Path, suppressed, exception);
                return new(StatusCode.Unknown, exception.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "a request failed unexpectedly")]
    static partial void RequestFailed(ILogger logger, string method, int suppressed, Exception exception);
}
