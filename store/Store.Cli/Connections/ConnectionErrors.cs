using System.CommandLine;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Grpc.Core;
using Store.Client;
using Store.Protocol;

namespace Store.Cli.Connections;

/// <summary>Describes a failed request in one line that names the flag or permission to fix.</summary>
static class ConnectionErrors
{
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the gRPC status code of a failed call, or <c>null</c> for any other exception.</summary>
    public static StatusCode? CodeOf(Exception exception) =>
        (exception as RpcException ?? exception.InnerException as RpcException)?.StatusCode;

    public static async Task<string> DescribeAsync(Exception exception, ParseResult parsed) =>
        (exception as RpcException ?? exception.InnerException as RpcException) switch
        {
            { StatusCode: StatusCode.Unimplemented } =>
                "the endpoint has no history service; it appears to be an etcd server"
                    + (KubeadmShadow.IsInstalled ? $"; its shadow is at {KubeadmShadow.ClientUrl}" : ""),
            { Status.Detail: "etcdserver: user name is empty" } =>
                "authentication is required; specify --user NAME or set ETCDCTL_USER",
            { } denied when denied.Trailers.GetValue(AuthSetup.RequiredRoleTrailer) is { } role =>
                $"{denied.Status.Detail}; the root user can grant the role with: etcdctl user grant-role NAME {role}",
            { StatusCode: StatusCode.PermissionDenied } =>
                "permission denied: the user lacks read or write permission for some keys in this range; specify a"
                    + " smaller range",
            { StatusCode: StatusCode.DeadlineExceeded } => await DescribeTimeoutAsync(parsed),
            // Without a local cause, the status is the member's own, such as that of a standby that rejects a write.
            { Status.DebugException: not null } failure => await DescribeFailureAsync(failure.Status, parsed),
            { } rejected => rejected.Status.Detail,
            null => exception.Message,
        };

    /// <summary>A login or a read waits for a leader, so a member that is reachable can time out too.</summary>
    static async Task<string> DescribeTimeoutAsync(ParseResult parsed)
    {
        var endpoints = await ConnectionOptions.StoreEndpointsAsync(parsed);
        return await LacksQuorumAsync(parsed, endpoints) ? MemberProbe.LostQuorum : Unreachable(endpoints, "timed out");
    }

    static async Task<bool> LacksQuorumAsync(ParseResult parsed, string[] endpoints)
    {
        var states = await Task.WhenAll(
            endpoints.Select(async endpoint =>
            {
                using var member = new MemberClient(ConnectionOptions.Read(parsed, endpoint));
                return await member.ProbeAsync();
            })
        );
        return states.Min() == MemberState.NoLeader;
    }

    static string Unreachable(string[] endpoints, string cause, string? advice = null)
    {
        advice ??=
            endpoints is [KubeadmShadow.ClientUrl] && KubeadmShadow.IsInstalled
                ? "check this node's shadow with `store kubeadm shadow status`"
                : "check --endpoints or ETCDCTL_ENDPOINTS";
        return $"cannot connect to a member at {string.Join(", ", endpoints)} ({cause}); {advice}";
    }

    /// <summary>Determines why the last endpoint failed, because gRPC reports only that it could not connect.</summary>
    static async Task<string> DescribeFailureAsync(Status status, ParseResult parsed)
    {
        var endpoints = await ConnectionOptions.StoreEndpointsAsync(parsed);
        if (endpoints.Length > 1 && await LacksQuorumAsync(parsed, endpoints))
            return MemberProbe.LostQuorum;
        var causes = new List<Exception>();
        for (var cause = status.DebugException; cause is not null; cause = cause.InnerException)
            causes.Add(cause);
        var socket = causes.OfType<SocketException>().FirstOrDefault();
        if (socket is { SocketErrorCode: not (SocketError.ConnectionReset or SocketError.Shutdown) })
            return Unreachable(endpoints, socket.Message);
        var member = ConnectionOptions.Read(parsed, endpoints[^1]);
        var scheme = MemberOptions.IsUnixSocket(member.Endpoint) ? null : await ProbeSchemeAsync(member.Endpoint);
        if (scheme is not null && scheme != member.Endpoint.Scheme)
            return Unreachable(endpoints, $"the port serves {scheme}, not {member.Endpoint.Scheme}");
        if (causes.OfType<AuthenticationException>().FirstOrDefault() is { } failure)
            return Unreachable(
                endpoints,
                $"TLS handshake failed: {failure.GetBaseException().Message.TrimEnd('.')}; check whether --cacert is"
                    + $" required"
            );
        // With TLS 1.3, the client's handshake succeeds before the member checks the client certificate. Which
        // exception reports the closed connection depends on how far HTTP/2 has come by then.
        return scheme == "https" && !causes.Exists(IsWithoutHttp2)
            ? Unreachable(
                endpoints,
                "the member closed the TLS connection",
                member.CertFile is null
                    ? "if it requires a client certificate, specify --cert and --key"
                    : "check that it trusts the certificate in --cert"
            )
            : Unreachable(endpoints, causes.LastOrDefault()?.Message ?? status.Detail);
    }

    static bool IsWithoutHttp2(Exception cause) =>
        cause is HttpRequestException { HttpRequestError: HttpRequestError.VersionNegotiationError };

    /// <summary>
    /// Detects whether a port uses HTTP or HTTPS by sending a plaintext request. A TLS port usually sends a TLS alert
    /// or closes the connection. An etcd TLS port instead returns a plaintext error stating that HTTPS is required.
    /// Returns <c>null</c> if the probe fails.
    /// </summary>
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
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionReset)
        {
            return "https";
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
