using Microsoft.Extensions.Logging;

namespace Store.Node.Maintenance;

static partial class MaintenanceLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "member rebuild completed; deleted the quarantined data")]
    public static partial void RebuiltAfterStartup(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the scrubber repaired a corrupt file; check the disk")]
    public static partial void ScrubRepaired(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the scrubber could not complete its pass and will retry")]
    public static partial void ScrubFailed(ILogger logger, string error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the disk is almost full or out of inodes; free up space, expand the volume, or delete keys and"
            + " compact the history"
    )]
    public static partial void DiskSpaceLow(ILogger logger, long missingBytes, long freeInodes);

    [LoggerMessage(Level = LogLevel.Information, Message = "the disk has enough free space again")]
    public static partial void DiskSpaceSufficient(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "cannot watch the data directory; a copy of it, as by kubeadm upgrade, can fail during heavy writes"
    )]
    public static partial void ListingsNotWatched(ILogger logger, string error);

    /// <summary>
    /// Logs the start of an automatic compaction. <paramref name="mode"/> is "periodic" or "revision".
    /// </summary>
    [LoggerMessage(Level = LogLevel.Information, Message = "starting auto {mode} compaction")]
    public static partial void CompactionStarting(ILogger logger, string mode, long revision);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "removing history early because it does not fit in memory or on disk; to keep more, raise"
            + " --history-retention-bytes, the quota, or the memory limit"
    )]
    public static partial void TrimmingEarly(ILogger logger, string tenant, long maxHistoryBytes, long maxStateBytes);

    [LoggerMessage(Level = LogLevel.Information, Message = "completed auto {mode} compaction")]
    public static partial void CompactionCompleted(ILogger logger, string mode, long revision, string took);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed auto {mode} compaction")]
    public static partial void CompactionFailed(ILogger logger, string mode, long revision, string error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "removing history that a standby needs, so it must copy this cluster again; increase"
            + " --standby-retention-bytes, the disk size or the memory limit"
    )]
    public static partial void ReleasingSlot(ILogger logger, string site, long revision, long limitBytes);

    [LoggerMessage(Level = LogLevel.Information, Message = "raised the revision after a restore or recovery")]
    public static partial void RevisionRaised(ILogger logger, long previousRevision, long revision);
}
