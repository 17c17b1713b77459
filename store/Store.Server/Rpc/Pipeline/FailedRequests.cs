using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.State;
using Store.Tls;

namespace Store.Server;

static class FailedRequests
{
    static readonly TokenBucket Lines = TokenBucket.ForLogLines(TimeProvider.System);

    /// <summary>The status for a handler that has thrown. Corruption is an expected outcome, which the engine has
    /// logged once. Anything else is a bug, and is logged with its stack trace.</summary>
    public static Status StatusOf(Exception exception, string method, INode loop, ILogger logger)
    {
        if (exception is EngineException { IsCorruption: true })
            return StatusMapping.ToStatus(loop.CorruptReadError);
        if (Lines.TryAcquire(out var suppressed))
            Log.RequestFailed(logger, method, suppressed, exception);
        return new(StatusCode.Unknown, exception.Message);
    }
}
