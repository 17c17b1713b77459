using Microsoft.Extensions.Logging;

namespace Store.Discovery;

static partial class DiscoveryLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to query the discovery service; will retry")]
    public static partial void DiscoveryUnreachable(ILogger logger, string endpoint, string error);
}
