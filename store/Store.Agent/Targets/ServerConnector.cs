using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Agent.Targets;

/// <summary>Creates HTTP handlers for a remote server, and explains connection failures to the user.</summary>
/// <param name="endpoint">Null where nobody has named one.</param>
/// <param name="caFile">With the authorities (PEM) that the server's certificate has to be of; null for the
/// machine's.</param>
/// <param name="caAdvice">What to do where the machine does not know the authority.</param>
/// <param name="hostAdvice">What to do where there is no such host, or another one answers; null where only its name
/// can be wrong.</param>
sealed class ServerConnector(Uri? endpoint, string? caFile, string caAdvice, string? hostAdvice = null)
{
    const int ReportedHostsMax = 5;

    /// <summary>For the end of a message. A server that wants https hangs up on a request in clear, or answers with
    /// status 400. Empty where that is the scheme already.</summary>
    public string SchemeHint(string scheme) =>
        endpoint is null || endpoint.Scheme == scheme ? "" : $"; should the endpoint be {scheme}://?";

    /// <param name="connectMax">Much less than a request may take: an address that nobody answers at is tried
    /// again.</param>
    public SocketsHttpHandler Handler(TimeSpan connectMax) =>
        new()
        {
            AllowAutoRedirect = false,
            ConnectTimeout = connectMax,
            PooledConnectionLifetime = TimeSpan.FromMinutes(10),
            SslOptions = SslOptions(insecureSkipVerify: false),
        };

    /// <summary>An invalid certificate fails the handshake with a <see cref="BackupException"/> that says
    /// why.</summary>
    public SslClientAuthenticationOptions SslOptions(bool insecureSkipVerify) =>
        TlsClient.Options(
            certificate: null,
            caFile is null || insecureSkipVerify ? null : () => CertificateFiles.ReadCas(caFile),
            server =>
                server.IsValid || insecureSkipVerify
                    ? true
                    : throw new BackupException(
                        BackupFailure.Unreachable,
                        $"the certificate of {server.Host} {Explain(server)}"
                    )
        );

    string Explain(ServerCertificate server) =>
        server switch
        {
            { MatchesHost: false } =>
                $"is for {HostsOf(server.Certificate)}; {hostAdvice ?? "name the server as its certificate does"}",
            { Chain.Error: not ChainError.Untrusted } => $"cannot be used: {server.Chain.Reason}",
            _ when caFile is null => $"is signed by {server.Issuer}, which this machine does not know; {caAdvice}",
            _ => $"is signed by {server.Issuer}, which is not in {caFile}; add it there, or have the server"
                + " send its intermediate certificates, too",
        };

    static string HostsOf(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        return string.Join(
            ", ",
            names
                .SelectMany(name => name.EnumerateDnsNames())
                .Select(UntrustedText.Name)
                .Concat(names.SelectMany(name => name.EnumerateIPAddresses()).Select(address => address.ToString()))
                .DefaultIfEmpty("no host")
                .Take(ReportedHostsMax)
        );
    }

    /// <summary>Null when it is no failure of a connection.</summary>
    public (BackupFailure Failure, string Message)? FailureOf(Exception e)
    {
        var causes = new List<Exception>();
        for (var cause = e; cause is not null; cause = cause.InnerException)
            causes.Add(cause);
        // What went wrong in a handshake is said inside, and what led to it below that.
        if (causes.OfType<BackupException>().FirstOrDefault() is { } known)
            return (known.Failure, known.Message);
        if (causes.Exists(cause => cause is TimeoutException))
            return (
                BackupFailure.Unreachable,
                "no connection in time; is the address right, and does a firewall let it through?"
            );
        if (causes.Find(cause => cause is HttpRequestException or IOException) is not { } failure)
            return null;
        var error = (failure as HttpRequestException)?.HttpRequestError
            ?? (failure as HttpIOException)?.HttpRequestError;
        var reason = causes[^1].Message.TrimEnd('.');
        var isNotThere =
            causes[^1] is SocketException
            {
                SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain
            };
        return (
            BackupFailure.Unreachable,
            error switch
            {
                // The message names the host, that of its cause does not.
                HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError => failure.Message
                    + (isNotThere && hostAdvice is not null ? $"; {hostAdvice}" : ""),
                HttpRequestError.SecureConnectionError => $"TLS fails: {reason}{SchemeHint("http")}",
                HttpRequestError.ResponseEnded => reason + SchemeHint("https"),
                // The reason would have what was answered, whatever that is.
                HttpRequestError.InvalidResponse => "what answers there does not speak HTTP" + SchemeHint("https"),
                _ => reason,
            }
        );
    }
}
