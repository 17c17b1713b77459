using System.Security.Authentication;
using System.Security.Cryptography;
using Grpc.Core;
using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>Explains the errors of a source and of the connection to it.</summary>
public static class SourceErrors
{
    /// <summary>Describes the failure of a call, without advice on how to fix it.</summary>
    public static string Describe(Exception failure) =>
        RpcOf(failure) switch
        {
            { StatusCode: StatusCode.DeadlineExceeded, Status.Detail: "" } => "the request timed out",
            { Status.DebugException: { } cause } => cause.GetBaseException().Message,
            { Status.Detail: { Length: > 0 } detail } => detail,
            _ => failure.Message,
        };

    internal static bool IsExpected(Exception failure) =>
        failure is RpcException or ClientException or IOException or HttpRequestException;

    internal static StatusCode? CodeOf(Exception failure) => RpcOf(failure)?.StatusCode;

    /// <summary>Explains the failure of a call to a member of a StoreCluster or of etcd.</summary>
    /// <param name="keyAdvice">The remedy for a rejected key, or <c>null</c> if the caller is a user.</param>
    internal static ReplicationException Explain(Exception failure, MemberOptions member, string? keyAdvice = null)
    {
        var rpc = RpcOf(failure);
        var host = member.Endpoint.Authority;
        var detail = Describe(failure);
        // Stored credentials are written to temporary files. Omit their directory, which means nothing to the user.
        if (member.CAFile is { } file)
            detail = detail.Replace(file, Path.GetFileName(file), StringComparison.Ordinal);
        if (rpc is null && failure is ClientException)
            return Denied($"cannot use the credentials for {host}: {detail}");
        return (rpc is null ? failure : rpc.Status.DebugException)?.GetBaseException() switch
        {
            // In TLS 1.3, the server rejects a client certificate after the handshake, with an alert.
            AuthenticationException or CryptographicException or ClientException => Denied(
                $"the TLS handshake with {host} failed ({detail}); check {TlsFilesOf(member)}"
            ),
            // If that alert arrives during a write, the exception does not identify the cause.
            ObjectDisposedException or HttpIOException => Unreachable(
                $"{host} closed the connection; if this persists, it may require https instead of http, or a client"
                    + " certificate signed by a CA that it trusts"
            ),
            _ => Explain(
                rpc?.StatusCode,
                host,
                detail,
                keyAdvice ?? "provide the credentials of a user with the root role"
            ),
        };
    }

    static ReplicationException Explain(StatusCode? code, string host, string detail, string accessAdvice) =>
        code switch
        {
            StatusCode.Aborted => ReplicationException.Outdated($"{host}: {detail}"),
            StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument => Denied(
                $"{host} denied access ({detail}); {accessAdvice}"
            ),
            StatusCode.Unimplemented => new(
                ProblemReason.Failed,
                $"{host} is not a StoreCluster member; to replace etcd, use 'store migrate', or import it as a tenant"
            ),
            StatusCode.NotFound or StatusCode.FailedPrecondition or StatusCode.DataLoss => new(
                ProblemReason.SourceNotReady,
                $"{host} cannot be replicated ({detail})"
            ),
            StatusCode.DeadlineExceeded => Unreachable($"{host} does not respond"),
            _ => Unreachable($"{host} is unavailable ({detail})"),
        };

    static string TlsFilesOf(MemberOptions member) =>
        member is { CAFile: { } ca, CertFile: { } cert, KeyFile: { } key }
            ? $"{Path.GetFileName(ca)}, {Path.GetFileName(cert)} and {Path.GetFileName(key)}"
            : "the CA certificate (ca.crt), the client certificate (tls.crt) and its key";

    static ReplicationException Denied(string message) => new(ProblemReason.AccessDenied, message);

    static ReplicationException Unreachable(string message) => new(ProblemReason.SourceUnreachable, message);

    static RpcException? RpcOf(Exception failure) => failure as RpcException ?? failure.InnerException as RpcException;
}
