using System.CommandLine;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Grpc.Core;

namespace Store.History.Connections;

/// <summary>Describes a failed request in one line that names the flag or permission to fix.</summary>
static class ConnectionErrors
{
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    public static async Task<string> DescribeAsync(Exception exception, ParseResult parsed) =>
        (exception as RpcException ?? exception.InnerException as RpcException) switch
        {
            { StatusCode: StatusCode.Unimplemented } => "the member has no history service: it is an etcd",
            { Status.Detail: "etcdserver: user name is empty" } =>
                "this store asks who you are: --user NAME, or ETCDCTL_USER",
            { } denied when denied.Trailers.GetValue(Protocol.AuthSetup.RequiredRoleTrailer) is { } role =>
                $"{denied.Status.Detail}; root grants it with: etcdctl user grant-role NAME {role}",
            { StatusCode: StatusCode.PermissionDenied } =>
                "permission denied: this user may not read all of these keys, or may not write them; "
                    + "name a smaller range",
            { StatusCode: StatusCode.DeadlineExceeded } => Unreachable(parsed, "in time"),
            ({ Status.DebugException: not null } or { StatusCode: StatusCode.Unavailable }) and var failure =>
                Unreachable(parsed, $"({await CauseAsync(failure.Status, parsed)})"),
            { } rejected => rejected.Status.Detail,
            null => exception.Message,
        };

    static string Unreachable(ParseResult parsed, string detail) =>
        $"no member answers at {string.Join(", ", ConnectionOptions.Endpoints(parsed))} {detail};"
        + " see --endpoints, or ETCDCTL_ENDPOINTS";

    /// <summary>Finds out why the last endpoint failed. gRPC reports only that it could not connect.</summary>
    static async Task<string> CauseAsync(Status status, ParseResult parsed)
    {
        var causes = new List<Exception>();
        for (var cause = status.DebugException; cause is not null; cause = cause.InnerException)
            causes.Add(cause);
        if (causes.OfType<SocketException>().FirstOrDefault() is { } socket)
            return socket.Message;
        var url = ConnectionOptions.Read(parsed, ConnectionOptions.Endpoints(parsed)[^1]).Endpoint;
        if (await ProbeSchemeAsync(url) is { } scheme && scheme != url.Scheme)
            return $"this port speaks {scheme}, not {url.Scheme}";
        return causes.OfType<AuthenticationException>().FirstOrDefault() is { } failure
            ? $"TLS fails: {failure.GetBaseException().Message.TrimEnd('.')}; is --cacert missing?"
            : causes.LastOrDefault()?.Message ?? status.Detail;
    }

    /// <summary>Sends a plaintext request. A TLS port responds with an alert, closes the connection, or, like etcd,
    /// demands HTTPS in plaintext. Returns null if the probe fails.</summary>
    static async Task<string?> ProbeSchemeAsync(Uri url)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout);
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(url.Host, url.Port, timeout.Token);
            var request = Encoding.ASCII.GetBytes($"GET /health HTTP/1.0\r\nHost: {url.Host}\r\n\r\n");
            await socket.SendAsync(request, timeout.Token);
            var response = new byte[512];
            await socket.ReceiveAsync(response, timeout.Token);
            return response.StartsWith("HTTP/"u8) && response.IndexOf("HTTPS server"u8) < 0 ? "http" : "https";
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
