using Microsoft.Extensions.Logging;

namespace Store.Api.Maintenance;

static partial class SnapshotServiceLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "sending database snapshot to client")]
    public static partial void DatabaseSending(ILogger logger, long totalBytes, string size);

    [LoggerMessage(Level = LogLevel.Information, Message = "sending database sha256 checksum to client")]
    public static partial void ChecksumSending(ILogger logger, long totalBytes, int checksumSize);

    [LoggerMessage(Level = LogLevel.Information, Message = "successfully sent database snapshot to client")]
    public static partial void DatabaseSent(ILogger logger, long totalBytes, string size, string took);
}
