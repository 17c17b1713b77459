using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;

namespace Store;

/// <summary>Why a member has not answered, or what it has answered instead.</summary>
static class ConnectionErrors
{
    public static async Task<string> TellAsync(Exception exception, CommandArguments given) =>
        (exception as RpcException ?? exception.InnerException as RpcException) switch
        {
            { StatusCode: StatusCode.Unimplemented } =>
                "the member knows no history: it is an etcd, or a store of an earlier version",
            { Status.Detail: "etcdserver: user name is empty" } =>
                "this store asks who you are: --user NAME, or ETCDCTL_USER",
            { } denied when denied.Trailers.GetValue(Protocol.AuthSetup.RequiredRoleTrailer) is { } role =>
                $"{denied.Status.Detail}; root grants it with: etcdctl user grant-role NAME {role}",
            { StatusCode: StatusCode.PermissionDenied } =>
                "permission denied: this user may not read all of these keys, or may not write them; "
                    + "name a smaller range",
            { StatusCode: StatusCode.DeadlineExceeded } => Unanswered(given, "in time"),
            ({ Status.DebugException: not null } or { StatusCode: StatusCode.Unavailable }) and var refusal =>
                Unanswered(given, $"({await CauseAsync(refusal.Status, given)})"),
            { } answer => answer.Status.Detail,
            null => exception.Message,
        };

    static string Unanswered(CommandArguments given, string how)
    {
        var endpoints = string.Join(", ", MemberFlags.EndpointsOf(given, Environment.GetEnvironmentVariable));
        return $"no member answers at {endpoints} {how}; see --endpoints, or ETCDCTL_ENDPOINTS";
    }

    /// <summary>gRPC says no more than that it could not connect.</summary>
    static async Task<string> CauseAsync(Status status, CommandArguments given)
    {
        var causes = new List<Exception>();
        for (var cause = status.DebugException; cause is not null; cause = cause.InnerException)
            causes.Add(cause);
        if (causes.OfType<SocketException>().FirstOrDefault() is { } socket)
            return socket.Message;
        // The last one is whose trouble this is.
        var url = MemberFlags.UrlOf(
            given,
            Environment.GetEnvironmentVariable,
            MemberFlags.EndpointsOf(given, Environment.GetEnvironmentVariable)[^1]
        );
        if (await SchemeProbe.MistakeAsync(url) is { } mistake)
            return mistake;
        return causes.OfType<AuthenticationException>().FirstOrDefault() is { } failure
            ? $"TLS fails: {failure.GetBaseException().Message.TrimEnd('.')}; is --cacert missing?"
            : causes.LastOrDefault()?.Message ?? status.Detail;
    }
}
