using Microsoft.Extensions.Logging;

namespace Store.Net.Listeners;

static partial class ListenerLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "stopped accepting connections")]
    public static partial void AcceptFailed(ILogger logger, string address, Exception exception);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "`store debug` is unavailable because the socket path is too long; use a shorter --data-dir"
    )]
    public static partial void DebugSocketMissing(ILogger logger, string path);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the client socket is unavailable because its path is too long; use a shorter --data-dir"
    )]
    public static partial void OwnerSocketMissing(ILogger logger, string path);
}
