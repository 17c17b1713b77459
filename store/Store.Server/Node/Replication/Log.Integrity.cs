using Microsoft.Extensions.Logging;

namespace Store.Server;

static partial class Log
{
    [LoggerMessage(Level = LogLevel.Error, Message = "detected corruption in the state of this member; check its disk")]
    public static partial void StateCorrupt(ILogger logger, string error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "rebuilding the state from a healthy member; client requests are rejected until that is done"
    )]
    public static partial void StateRebuilding(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the rebuild did not complete and will be retried; until then only requests that need the corrupt"
            + " data fail. Check the free space of this member and the log of the leader"
    )]
    public static partial void RebuildPostponed(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the state is corrupt and no healthy member is available to rebuild it from; only requests that need"
            + " the corrupt data fail. Bring back a healthy member, restore a backup, or run store salvage"
    )]
    public static partial void StateUnrepairable(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a write needs corrupt data and no healthy member is available to rebuild the state from; only"
            + " serializable reads are served. Bring back a healthy member, restore a backup, or run store salvage"
    )]
    public static partial void StateHalted(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "the state of this member is healthy again")]
    public static partial void StateHealthy(ILogger logger);

    [LoggerMessage(Level = LogLevel.Error, Message = "a member has reported a corrupt state; raised its CORRUPT alarm")]
    public static partial void PeerCorrupt(ILogger logger, string member, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "cleared the CORRUPT alarm of a member")]
    public static partial void CorruptAlarmCleared(ILogger logger, string member, ulong index);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the scrubber repaired a corrupt file; check the disk")]
    public static partial void ScrubRepaired(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the scrubber could not complete its pass and will retry")]
    public static partial void ScrubFailed(ILogger logger, string error);
}
