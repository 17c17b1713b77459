using Microsoft.Extensions.Logging;

namespace Store.Startup;

/// <summary>
/// Defines the startup and shutdown log messages. Messages that administrators commonly search for are identical to
/// etcd's.
/// </summary>
static partial class StartupLog
{
    /// <summary>
    /// Logs the effective configuration. This method is not source-generated, because its field names are not valid
    /// parameter names.
    /// </summary>
    public static void Starting(ILogger logger, KeyValuePair<string, object?>[] fields) =>
        logger.Log(LogLevel.Information, new EventId(0, nameof(Starting)), fields, null, (_, _) =>
            "starting an etcd server"
        );

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "authentication is enabled, but the peer ports accept unauthenticated connections"
    )]
    public static partial void PeersUnauthenticated(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Running: ")]
    public static partial void Running(ILogger logger, IEnumerable<string> args);

    [LoggerMessage(Level = LogLevel.Information, Message = "detected default host for advertise")]
    public static partial void HostDetected(ILogger logger, string host);

    [LoggerMessage(Level = LogLevel.Information, Message = "configuring peer listeners")]
    public static partial void PeerListeners(ILogger logger, IEnumerable<string> listenPeerUrls);

    [LoggerMessage(Level = LogLevel.Information, Message = "configuring client listeners")]
    public static partial void ClientListeners(ILogger logger, IEnumerable<string> listenClientUrls);

    [LoggerMessage(Level = LogLevel.Information, Message = "enabled backend quota with default value")]
    public static partial void DefaultQuota(ILogger logger, long quotaSizeBytes, string quotaSize);

    [LoggerMessage(Level = LogLevel.Information, Message = "enabled backend quota")]
    public static partial void Quota(ILogger logger, long quotaSizeBytes, string quotaSize);

    [LoggerMessage(Level = LogLevel.Information, Message = "now serving peer/client/metrics")]
    public static partial void Serving(
        ILogger logger,
        string localMemberId,
        IEnumerable<string> initialAdvertisePeerUrls,
        IEnumerable<string> listenPeerUrls,
        IEnumerable<string> advertiseClientUrls,
        IEnumerable<string> listenClientUrls,
        IEnumerable<string> listenMetricsUrls
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "unrecognized environment variable")]
    public static partial void VariableUnknown(ILogger logger, string environmentVariable);

    [LoggerMessage(Level = LogLevel.Information, Message = "notifying init daemon")]
    public static partial void Notifying(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "successfully notified init daemon")]
    public static partial void Notified(ILogger logger);

    [LoggerMessage(Level = LogLevel.Error, Message = "failed to notify systemd for readiness")]
    public static partial void NotifyFailed(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "configuration warning")]
    public static partial void ConfigurationNotice(ILogger logger, string notice);

    [LoggerMessage(Level = LogLevel.Information, Message = "ready to serve client requests")]
    public static partial void Ready(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "serving client traffic insecurely; this is strongly discouraged!"
    )]
    public static partial void ServingInsecurely(ILogger logger, string traffic, string address);

    [LoggerMessage(Level = LogLevel.Information, Message = "serving metrics")]
    public static partial void ServingMetrics(ILogger logger, string address);

    [LoggerMessage(Level = LogLevel.Information, Message = "received signal; shutting down")]
    public static partial void Stopping(ILogger logger, string signal);

    [LoggerMessage(Level = LogLevel.Information, Message = "closing etcd server")]
    public static partial void Closing(
        ILogger logger,
        string name,
        string dataDir,
        IEnumerable<string> advertisePeerUrls,
        IEnumerable<string> advertiseClientUrls
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "closed etcd server")]
    public static partial void Closed(
        ILogger logger,
        string name,
        string dataDir,
        IEnumerable<string> advertisePeerUrls,
        IEnumerable<string> advertiseClientUrls
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "skipped leadership transfer; local server is not leader")]
    public static partial void TransferNotLeading(ILogger logger, string localMemberId, string currentLeaderMemberId);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "skipped leadership transfer for single voting member cluster"
    )]
    public static partial void TransferSkippedSingleVoter(
        ILogger logger,
        string localMemberId,
        string currentLeaderMemberId
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "leadership transfer starting")]
    public static partial void TransferStarting(
        ILogger logger,
        string localMemberId,
        string currentLeaderMemberId,
        string transfereeMemberId
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "leadership transfer finished")]
    public static partial void TransferFinished(
        ILogger logger,
        string localMemberId,
        string oldLeaderMemberId,
        string newLeaderMemberId,
        string took
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "leadership transfer failed")]
    public static partial void TransferFailed(ILogger logger, string localMemberId, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "serving peer traffic")]
    public static partial void ServingPeers(ILogger logger, string address);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "accepting clients without the initial corruption check because no leader is available to compare"
            + " hashes with"
    )]
    public static partial void InitialCorruptCheckSkipped(ILogger logger);
}
