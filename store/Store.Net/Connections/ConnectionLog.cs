using Microsoft.Extensions.Logging;

namespace Store.Net.Connections;

static partial class ConnectionLog
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "connection limit reached; raise the memory budget or the limit of open files"
    )]
    public static partial void ConnectionLimitReached(
        ILogger logger,
        int open,
        int pending,
        long bytesMax,
        int descriptorsMax,
        string busiestAddress
    );
}
