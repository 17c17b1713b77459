using Microsoft.Extensions.Logging;

namespace Store.Server;

/// <content>What jobs look for: etcd's words at the beginning and the end of their work.</content>
static partial class Log
{
    [LoggerMessage(Level = LogLevel.Information, Message = "finished scheduled compaction")]
    public static partial void CompactionFinished(
        ILogger logger,
        long compactRevision,
        string took,
        long currentDbSizeBytes,
        string currentDbSize,
        long currentDbSizeInUseBytes,
        string currentDbSizeInUse
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "starting defragment")]
    public static partial void DefragmentStarting(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "defragmenting")]
    public static partial void Defragmenting(
        ILogger logger,
        string path,
        long currentDbSizeBytes,
        string currentDbSize,
        long currentDbSizeInUseBytes,
        string currentDbSizeInUse
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "finished defragmenting directory")]
    public static partial void Defragmented(
        ILogger logger,
        string path,
        long currentDbSizeBytesDiff,
        long currentDbSizeBytes,
        string currentDbSize,
        long currentDbSizeInUseBytesDiff,
        long currentDbSizeInUseBytes,
        string currentDbSizeInUse,
        string took
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "finished defragment")]
    public static partial void DefragmentFinished(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "sending database snapshot to client")]
    public static partial void DatabaseSending(ILogger logger, long totalBytes, string size);

    [LoggerMessage(Level = LogLevel.Information, Message = "sending database sha256 checksum to client")]
    public static partial void ChecksumSending(ILogger logger, long totalBytes, int checksumSize);

    [LoggerMessage(Level = LogLevel.Information, Message = "successfully sent database snapshot to client")]
    public static partial void DatabaseSent(ILogger logger, long totalBytes, string size, string took);

    [LoggerMessage(Level = LogLevel.Warning, Message = "slow fdatasync")]
    public static partial void SyncSlow(ILogger logger, string took, string expectedDuration);

    [LoggerMessage(Level = LogLevel.Warning, Message = "alarm raised")]
    public static partial void AlarmRaised(ILogger logger, string alarm, string from);

    [LoggerMessage(Level = LogLevel.Warning, Message = "alarm disarmed")]
    public static partial void AlarmDisarmed(ILogger logger, string alarm, string from);

    [LoggerMessage(Level = LogLevel.Information, Message = "updated member")]
    public static partial void MemberUpdated(
        ILogger logger,
        string clusterId,
        string localMemberId,
        string updatedRemotePeerId,
        IEnumerable<string> updatedRemotePeerUrls
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "waiting for ReadIndex response took too long, retrying")]
    public static partial void ReadIndexSlow(ILogger logger, ulong sentRequestId, string retryTimeout);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "timed out waiting for read index response (local node might have slow network)"
    )]
    public static partial void ReadIndexTimedOut(ILogger logger, string timeout);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow"
            + " disk"
    )]
    public static partial void HeartbeatLate(
        ILogger logger,
        string heartbeatInterval,
        string expectedDuration,
        string exceededDuration
    );
}
