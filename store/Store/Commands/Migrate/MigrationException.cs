using System.Security.Authentication;
using Grpc.Core;
using Store.Agent;
using Store.Node.Bootstrap;
using Store.State;
using Store.Storage;

namespace Store.Commands.Migrate;

/// <summary>Specifies why a migration cannot proceed. <c>/status</c> reports the name as the reason.</summary>
enum MigrationFailure
{
    Failed,
    Unreachable,
    ConnectionClosed,
    CertificateRejected,
    LoginRejected,
    CredentialsInvalid,
    TooOld,
    CircularDependency,
}

/// <summary>
/// Represents a migration failure. The message is a single line that states the problem and the remedy.
/// </summary>
sealed class MigrationException(string message, MigrationFailure reason = MigrationFailure.Failed) : Exception(message)
{
    public MigrationFailure Reason { get; } = reason;

    /// <summary>Creates an exception that explains an error returned by etcd or by the connection to it.</summary>
    public static MigrationException From(Exception failure)
    {
        var (detail, cause) = (Describe(failure), Cause(failure));
        if (cause is AuthenticationException)
            return new(
                $"etcd's server certificate was rejected: it is not signed by the specified CA or is not valid for this"
                    + $" host ({detail})",
                MigrationFailure.CertificateRejected
            );
        // In TLS 1.3, the server rejects a client certificate after the handshake by closing the connection with an
        // alert.
        if (cause?.ToString().Contains("alert", StringComparison.OrdinalIgnoreCase) == true)
            return new(
                $"etcd rejected the connection: it requires a client certificate signed by a CA that it trusts"
                    + $" ({detail})",
                MigrationFailure.CertificateRejected
            );
        if (
            failure is RpcException { StatusCode: StatusCode.Unauthenticated or StatusCode.PermissionDenied }
            || detail.Contains("user name is empty", StringComparison.Ordinal)
            || detail.Contains("invalid user ID or password", StringComparison.Ordinal)
        )
            return new(
                $"etcd denied access: {detail}; provide the root user's password",
                MigrationFailure.LoginRejected
            );
        // If the TLS alert arrives during a write, the exception does not identify the cause.
        if (cause is ObjectDisposedException or HttpIOException)
            return new(
                "etcd closed the connection immediately: it may require https instead of http, or a client certificate"
                    + " signed by a CA that it trusts",
                MigrationFailure.ConnectionClosed
            );
        return IsTransient(failure)
            ? new($"etcd is unreachable: {detail}", MigrationFailure.Unreachable)
            : new($"etcd rejected the request: {detail}");
    }

    /// <summary>Returns whether the exception is an expected migration failure rather than a bug.</summary>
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
        failure switch
        {
            RpcException { StatusCode: StatusCode.DeadlineExceeded, Status.Detail: "" } => "the request timed out",
            RpcException { Status: var status } => Cause(failure)?.Message ?? status.Detail,
            _ => failure.Message,
        };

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
