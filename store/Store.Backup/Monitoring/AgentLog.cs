using Microsoft.Extensions.Logging;

namespace Store.Backup.Monitoring;

/// <summary>Defines all log messages of the agent.</summary>
static partial class AgentLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "starting the backup agent")]
    public static partial void Starting(
        ILogger logger,
        string version,
        string endpoint,
        string location,
        bool encrypted,
        double incrementalSeconds,
        double fullSeconds
    );

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the agent has no encryption key, so anyone who can read the backup location can read its backups"
    )]
    public static partial void NoKey(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "serving agent metrics and health checks")]
    public static partial void Serving(ILogger logger, string address, string controlAddress);

    [LoggerMessage(Level = LogLevel.Warning, Message = "backup failed; will retry")]
    public static partial void AttemptFailed(ILogger logger, string failure, string reason, double retryInSeconds);

    [LoggerMessage(Level = LogLevel.Information, Message = "backup agent role changed")]
    public static partial void RoleChanged(ILogger logger, string role);

    [LoggerMessage(Level = LogLevel.Information, Message = "taking a full backup")]
    public static partial void TakingFull(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "full backup completed")]
    public static partial void FullCompleted(
        ILogger logger,
        string id,
        long revision,
        long bytes,
        long storedBytes,
        double seconds
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "removed an expired backup")]
    public static partial void Removed(ILogger logger, string id, long revision);

    [LoggerMessage(Level = LogLevel.Information, Message = "merged incremental backups")]
    public static partial void Merged(ILogger logger, int count, long from, long to, long storedBytes);

    [LoggerMessage(Level = LogLevel.Information, Message = "removed orphaned objects")]
    public static partial void CollectedGarbage(ILogger logger, int count);

    [LoggerMessage(Level = LogLevel.Error, Message = "found an unusable backup")]
    public static partial void Unusable(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "a clone of the cluster has backups at the same location; a restore requires --backup-set"
    )]
    public static partial void CloneFound(ILogger logger, string backupSet, string clones);

    [LoggerMessage(Level = LogLevel.Information, Message = "failed to serve a query from the member")]
    public static partial void QueryFailed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "restore verification of the latest backup succeeded")]
    public static partial void VerificationPassed(ILogger logger, long revision, bool hashCompared, double seconds);

    [LoggerMessage(Level = LogLevel.Error, Message = "restore verification of the latest backup failed")]
    public static partial void VerificationFailed(ILogger logger, long revision, string problem);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "restore verification is deferred until this agent takes a full backup, because the latest backup"
            + " cannot be read without the private key"
    )]
    public static partial void VerificationDeferred(ILogger logger, string id);

    [LoggerMessage(Level = LogLevel.Warning, Message = "could not run restore verification; will retry")]
    public static partial void VerificationNotRun(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "failed to store the restore verification result; verification will run again after a restart"
    )]
    public static partial void VerificationNotStored(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "the encryption key file has changed; continuing with the new key"
    )]
    public static partial void KeyReplaced(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "backup agent stopped")]
    public static partial void Stopped(ILogger logger);
}
