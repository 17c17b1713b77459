using Microsoft.Extensions.Logging;

namespace Store.Node;

static partial class NodeLog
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

    [LoggerMessage(Level = LogLevel.Information, Message = "starting local member")]
    public static partial void MemberStarting(ILogger logger, string localMemberId, string clusterId);

    [LoggerMessage(Level = LogLevel.Information, Message = "installed snapshot")]
    public static partial void SnapshotInstalled(ILogger logger, ulong index, long tookMs);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to save the key index; the next start will be slower")]
    public static partial void IndexNotSaved(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "published local member to cluster through raft")]
    public static partial void AttributesPublished(
        ILogger logger,
        string localMemberId,
        string localMemberAttributes,
        string clusterId,
        string publishTimeout
    );

    [LoggerMessage(Level = LogLevel.Critical, Message = "stopping the member because of a fatal error")]
    public static partial void Fatal(ILogger logger, string reason);
}
