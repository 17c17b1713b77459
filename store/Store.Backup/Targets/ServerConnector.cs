using System.Net.Sockets;
using Store.Client;
using Store.Tls;

namespace Store.Backup.Targets;

/// <summary>Creates HTTP handlers for a remote server and explains connection failures to the user.</summary>
/// <param name="endpoint">The configured endpoint, or <c>null</c> if the provider's default is used.</param>
/// <param name="caFile">
/// The PEM bundle of CAs that verify the server's certificate, or <c>null</c> to use the system trust store.
/// </param>
/// <param name="caAdvice">The hint to show if the system does not trust the server's CA.</param>
/// <param name="hostAdvice">
/// The hint to show if the host does not exist or does not match the certificate. Pass <c>null</c> if a wrong host name
/// is the only possible cause.
/// </param>
sealed class ServerConnector(Uri? endpoint, string? caFile, string caAdvice, string? hostAdvice = null)
{
    /// <summary>
    /// Returns a message suffix that suggests a URL scheme, or an empty string if the endpoint already uses it. An
    /// HTTPS server closes the connection or responds with status 400 when it receives a plaintext request.
    /// </summary>
    public string SchemeHint(string scheme) =>
        endpoint is null || endpoint.Scheme == scheme ? "" : $"; check whether the endpoint should use {scheme}://";

    /// <summary>Creates an HTTP handler that follows the proxy variables, and names the proxy if that fails.</summary>
    /// <inheritdoc cref="CreateDirectHandler"/>
    public HttpMessageHandler CreateHandler(TimeSpan connectTimeout)
    {
        var sockets = CreateDirectHandler(connectTimeout);
        sockets.UseProxy = true;
        return new ProxyErrorHandler(HttpClient.DefaultProxy) { InnerHandler = sockets };
    }

    /// <summary>Creates an HTTP handler that uses no proxy.</summary>
    /// <param name="connectTimeout">
    /// The connect timeout. It should be much shorter than the request timeout, so that an unresponsive address is
    /// retried early.
    /// </param>
    public SocketsHttpHandler CreateDirectHandler(TimeSpan connectTimeout) =>
        new()
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = connectTimeout,
            PooledConnectionLifetime = TimeSpan.FromMinutes(10),
            SslOptions = new ServerTrust(caFile, caAdvice, hostAdvice).SslOptions(insecureSkipVerify: false),
        };

    /// <summary>Classifies and describes a connection failure. Returns <c>null</c> for any other exception.</summary>
    public (BackupFailure Failure, string Message)? FailureOf(Exception e)
    {
        var causes = new List<Exception>();
        for (var cause = e; cause is not null; cause = cause.InnerException)
            causes.Add(cause);
        // A handshake error is wrapped in other exceptions and may itself wrap its cause.
        if (causes.OfType<BackupException>().FirstOrDefault() is { } known)
            return (known.Failure, known.Message);
        if (causes.OfType<ClientException>().FirstOrDefault() is { } tls)
            return (tls.IsUnreadableFile ? BackupFailure.Misconfigured : BackupFailure.Unreachable, tls.Message);
        if (causes.Exists(cause => cause is TimeoutException))
            return (BackupFailure.Unreachable, "the connection timed out; check the address and any firewall rules");
        if (causes.Find(cause => cause is HttpRequestException or IOException) is not { } failure)
            return null;
        var error = (failure as HttpRequestException)?.HttpRequestError
            ?? (failure as HttpIOException)?.HttpRequestError;
        var reason = causes[^1].Message.TrimEnd('.');
        var isHostNotFound =
            causes[^1] is SocketException
            {
                SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain
            };
        return (
            BackupFailure.Unreachable,
            error switch
            {
                // The message of the outer exception includes the host name, but the message of the inner exception
                // does not.
                HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError => failure.Message
                    + (isHostNotFound && hostAdvice is not null ? $"; {hostAdvice}" : ""),
                HttpRequestError.SecureConnectionError => $"TLS handshake failed: {reason}{SchemeHint("http")}",
                HttpRequestError.ResponseEnded => reason + SchemeHint("https"),
                // The exception's message would include untrusted content from the response.
                HttpRequestError.InvalidResponse => "the server's response is not valid HTTP" + SchemeHint("https"),
                _ => reason,
            }
        );
    }
}
