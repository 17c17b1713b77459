using Microsoft.Extensions.Logging;

namespace Store.Api.Health;

static partial class HealthLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "Health check error")]
    public static partial void HealthCheckFailed(
        ILogger logger,
        string path,
        string reason,
        int statusCode,
        int suppressed
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "serving /health false; no leader")]
    public static partial void HealthWithoutLeader(ILogger logger, int suppressed);

    [LoggerMessage(Level = LogLevel.Warning, Message = "serving /health false due to an alarm")]
    public static partial void HealthWithAlarm(ILogger logger, string alarm, int suppressed);

    [LoggerMessage(Level = LogLevel.Warning, Message = "serving /health false; Range fails")]
    public static partial void HealthWithoutReads(ILogger logger, string error, int suppressed);
}
