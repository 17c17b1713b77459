using Microsoft.Extensions.Logging;

namespace Store.Node.Snapshots;

static partial class SnapshotLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to read the WAL for a follower; sending a snapshot")]
    public static partial void CatchUpFailed(ILogger logger, string remotePeerId, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "sending snapshot")]
    public static partial void SnapshotSending(ILogger logger, string peer, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "sent snapshot")]
    public static partial void SnapshotSent(
        ILogger logger,
        string peer,
        ulong index,
        long bytes,
        int rounds,
        long tookMs
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to send snapshot")]
    public static partial void SnapshotNotSent(ILogger logger, string peer, ulong index, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "received snapshot")]
    public static partial void SnapshotReceived(ILogger logger, string peer, ulong index);

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to receive snapshot")]
    public static partial void SnapshotNotReceived(ILogger logger, string peer, string reason);
}
