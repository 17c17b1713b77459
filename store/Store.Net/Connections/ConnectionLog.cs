using Microsoft.Extensions.Logging;

namespace Store.Net.Connections;

static partial class ConnectionLog
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "connection limit reached; increase the memory budget or the open file limit"
    )]
    public static partial void ConnectionLimitReached(
        ILogger logger,
        int open,
        int pending,
        long maxBytes,
        int maxDescriptors,
        string busiestAddress
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "closed a connection")]
    public static partial void ConnectionClosed(
        ILogger logger,
        string remoteAddr,
        string localAddr,
        string reason,
        int suppressed
    );
}
