using Store.Backup;
using Store.Client;
using Store.Node.Bootstrap;
using Store.Replication.Following;
using Store.State.EtcdFormat;
using Store.Storage;

namespace Store.Migrate;

/// <summary>
/// Represents a migration failure. The message is a single line that states the problem and the remedy. The failures
/// of etcd and of the connection to it are instances of <see cref="ReplicationException"/> instead.
/// </summary>
public sealed class MigrationException(string message) : Exception(message)
{
    /// <summary>Returns whether the exception is an expected migration failure rather than a bug.</summary>
    public static bool IsExpected(Exception e) =>
        e
            is MigrationException
                or ReplicationException
                or BackendFormatException
                or BackupException
                or ClientException
                or StorageException
                or BootException
                or IOException
                or UnauthorizedAccessException;
}
