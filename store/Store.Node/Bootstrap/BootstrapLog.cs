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

    [LoggerMessage(Level = LogLevel.Information, Message = "imported a data directory that etcdutl restored")]
    public static partial void Imported(ILogger logger, string originalKeptIn);

    [LoggerMessage(Level = LogLevel.Information, Message = "opened backend db")]
    public static partial void BackendOpened(ILogger logger, string path, string took);

    [LoggerMessage(Level = LogLevel.Information, Message = "kvstore restored")]
    public static partial void StateRestored(ILogger logger, long currentRev);

    [LoggerMessage(Level = LogLevel.Warning, Message = "data directory notice")]
    public static partial void DataNotice(ILogger logger, string notice);

    [LoggerMessage(Level = LogLevel.Information, Message = "booted member")]
    public static partial void Booted(
        ILogger logger,
        string member,
        string cluster,
        string method,
        ulong applied,
        ulong lastIndex,
        long tookMs
    );

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "forced a new single-member cluster and removed all other members; remove --force-new-cluster before"
            + " the next start"
    )]
    public static partial void ClusterForced(ILogger logger, string member, int changes);

    [LoggerMessage(Level = LogLevel.Information, Message = "discovered the members of the new cluster")]
    public static partial void Discovered(ILogger logger, string initialCluster);
}
