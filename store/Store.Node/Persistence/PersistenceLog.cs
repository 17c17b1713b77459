using Microsoft.Extensions.Logging;

namespace Store.Node.Persistence;

static partial class PersistenceLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "slow fdatasync")]
    public static partial void SyncSlow(ILogger logger, string took, string expectedDuration);

    [LoggerMessage(Level = LogLevel.Error, Message = "detected corruption in this member's database; check its disk")]
    public static partial void StateCorrupt(ILogger logger, string error);
}
