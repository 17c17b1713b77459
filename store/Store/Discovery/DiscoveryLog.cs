using Microsoft.Extensions.Logging;

namespace Store.Discovery;

static partial class DiscoveryLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "could not ask the discovery service; will try again")]
    public static partial void DiscoveryUnreachable(ILogger logger, string endpoint, string error);
}
