using System.Security.Authentication;
using Grpc.Core;
using Store.Agent;
using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>Explains the errors of a source and of the connection to it.</summary>
static class SourceErrors
{
    public static bool IsExpected(Exception failure) =>
        failure is RpcException or BackupException or IOException or HttpRequestException;

    public static StatusCode? CodeOf(Exception failure) => RpcOf(failure)?.StatusCode;

    public static ReplicationException Explain(Exception failure, Uri url)
    {
        var rpc = RpcOf(failure);
        var cause = rpc?.Status.DebugException?.GetBaseException();
        var detail = cause?.Message ?? (rpc?.Status.Detail is { Length: > 0 } text ? text : null);
        if (rpc is null && failure is BackupException)
            return new(
                ProblemReason.AccessDenied,
                $"cannot use the credentials for {url.Authority}: {failure.Message}"
            );
        if (cause is AuthenticationException or BackupException)
            return new(
                ProblemReason.AccessDenied,
                $"the TLS handshake with {url.Authority} failed ({detail}); check ca.crt, tls.crt and tls.key"
            );
        return rpc?.StatusCode switch
        {
            StatusCode.Aborted => ReplicationException.Outdated($"{url.Authority}: {detail}"),
            StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument => new(
                ProblemReason.AccessDenied,
                $"{url.Authority} denied access ({detail}); provide the credentials of a user with the root role"
            ),
            StatusCode.Unimplemented => new(
                ProblemReason.Failed,
                $"{url.Authority} is not a StoreCluster member; to replace etcd, use 'store migrate', or import it as a"
                    + " tenant"
            ),
            StatusCode.NotFound or StatusCode.FailedPrecondition => new(
                ProblemReason.SourceNotReady,
                $"{url.Authority} cannot be replicated ({detail})"
            ),
            StatusCode.DeadlineExceeded => new(ProblemReason.SourceUnreachable, $"{url.Authority} does not respond"),
            _ => new(ProblemReason.SourceUnreachable, $"{url.Authority} is unavailable ({detail ?? failure.Message})"),
        };
    }

    static RpcException? RpcOf(Exception failure) => failure as RpcException ?? failure.InnerException as RpcException;
}
