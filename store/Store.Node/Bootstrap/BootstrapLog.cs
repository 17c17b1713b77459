using Microsoft.Extensions.Logging;

namespace Store.Node.Bootstrap;

static partial class BootstrapLog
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

    [LoggerMessage(Level = LogLevel.Information, Message = "opened backend db")]
    public static partial void BackendOpened(ILogger logger, string path, string took);

    [LoggerMessage(Level = LogLevel.Information, Message = "kvstore restored")]
    public static partial void StateRestored(ILogger logger, long currentRev);

    [LoggerMessage(Level = LogLevel.Warning, Message = "notice about the data directory")]
    public static partial void DataNotice(ILogger logger, string notice);

    [LoggerMessage(Level = LogLevel.Information, Message = "booted member")]
    public static partial void Booted(
        ILogger logger,
        string member,
        string cluster,
        string how,
        ulong applied,
        ulong lastIndex,
        long tookMs
    );

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "forced a new cluster of this member alone: all others were removed; take --force-new-cluster away"
            + " again"
    )]
    public static partial void ClusterForced(ILogger logger, string member, int changes);

    [LoggerMessage(Level = LogLevel.Information, Message = "found the members of the new cluster")]
    public static partial void Discovered(ILogger logger, string initialCluster);
}
