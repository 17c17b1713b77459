using System.Security.Authentication;
using Grpc.Core;
using Store.Agent;
using Store.Node.Bootstrap;
using Store.State;
using Store.Storage;

namespace Store.Commands.Migrate;

/// <summary>Why a migration cannot proceed. `/status` reports the name as its reason.</summary>
enum MigrationFailure
{
    Failed,
    Unreachable,
    ConnectionClosed,
    CertificateRefused,
    LoginRefused,
    CredentialsInvalid,
    TooOld,
    OwnKubernetes,
}

/// <summary>The message is one line that says what is wrong and what to do.</summary>
sealed class MigrationException(string message, MigrationFailure reason = MigrationFailure.Failed) : Exception(message)
{
    public MigrationFailure Reason { get; } = reason;

    /// <summary>Of what etcd, or the way to it, has answered.</summary>
    public static MigrationException Of(Exception failure)
    {
        var (detail, cause) = (Describe(failure), Cause(failure));
        if (cause is AuthenticationException)
            return new(
                "etcd's certificate is refused: it is of another authority than was given, or not for this"
                    + $" host ({detail})",
                MigrationFailure.CertificateRefused
            );
        // Under TLS 1.3 a server refuses a certificate after the handshake, and the connection ends with an alert.
        if (cause?.ToString().Contains("alert", StringComparison.OrdinalIgnoreCase) == true)
            return new(
                $"etcd refuses the connection: it wants a client certificate of its own authority ({detail})",
                MigrationFailure.CertificateRefused
            );
        if (
            failure is RpcException { StatusCode: StatusCode.Unauthenticated or StatusCode.PermissionDenied }
            || detail.Contains("user name is empty", StringComparison.Ordinal)
            || detail.Contains("invalid user ID or password", StringComparison.Ordinal)
        )
            return new($"etcd does not let this in: {detail}; give root's password", MigrationFailure.LoginRefused);
        // The one that is written to when the alert comes says less.
        if (cause is ObjectDisposedException or HttpIOException)
            return new(
                "etcd takes the connection and ends it at once: it wants https instead of http, or a client"
                    + " certificate of its own authority",
                MigrationFailure.ConnectionClosed
            );
        return IsTransient(failure)
            ? new($"etcd does not answer: {detail}", MigrationFailure.Unreachable)
            : new($"etcd refuses it: {detail}");
    }

    /// <summary>Returns whether the exception is a failure of the migration, as opposed to a bug.</summary>
    public static bool IsExpected(Exception e) =>
        e
            is MigrationException
                or BackendFormatException
                or BackupException
                or StorageException
                or BootException
                or IOException
                or UnauthorizedAccessException;

    public static string Describe(Exception failure) =>
        failure is RpcException { Status: var status } ? Cause(failure)?.Message ?? status.Detail : failure.Message;

    public static bool IsTransient(Exception failure) =>
        failure
            is IOException
                or RpcException
                {
                    StatusCode: StatusCode.Unavailable
                        or StatusCode.DeadlineExceeded
                        or StatusCode.Internal
                        or StatusCode.Unknown
                        or StatusCode.Cancelled
                        or StatusCode.ResourceExhausted
                };

    static Exception? Cause(Exception failure) =>
        failure is RpcException rpc ? rpc.Status.DebugException?.GetBaseException() : failure.GetBaseException();
}
