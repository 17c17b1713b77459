using Microsoft.Extensions.Logging;

namespace Store.Server;

static partial class Log
{
    [LoggerMessage(Level = LogLevel.Error, Message = "found corrupt data at startup; looking for a healthy member")]
    public static partial void CorruptAtStartup(
        ILogger logger,
        string part,
        string error,
        IEnumerable<string> peerUrls
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "quarantined corrupt data; rebuilding from the other members")]
    public static partial void Quarantined(ILogger logger, string part);

    [LoggerMessage(Level = LogLevel.Information, Message = "rebuilt this member; deleted the quarantined data")]
    public static partial void RebuiltAfterStartup(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "recovering from the loss of log entries")]
    public static partial void LogRecovering(ILogger logger, string status);

    [LoggerMessage(Level = LogLevel.Information, Message = "recovered from the loss of log entries")]
    public static partial void LogRecovered(ILogger logger);
}
