using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Store.Net.Certificates;
using Store.Tls;

namespace Store.Net.Dialing;

/// <summary>
/// Opens HTTP connections to other members, through a forward proxy if the environment specifies one. With TLS, it
/// presents this member's certificate and verifies the peer's certificate, using the files that are currently on disk.
/// </summary>
/// <param name="certificates">
/// The peer certificates, or <c>null</c> to present no certificate and use the system trust store.
/// </param>
/// <param name="from">The source address, or <c>null</c> to let the operating system choose.</param>
public sealed class HttpDialer(CertificateStore? certificates, IPAddress? from, ILogger logger)
{
    readonly Lock gate = new();
    readonly Dictionary<string, string> lastErrors = new(StringComparer.Ordinal);

    public ProxyRules Proxies { get; init; } = ProxyRules.None;

    public DateTimeOffset? CertificateExpiry => certificates?.Expiry;

    /// <summary>
    /// Creates a handler for requests to one member. Create a new handler for each connection, because a handler keeps
    /// the certificates that were current when it was created.
    /// </summary>
    public SocketsHttpHandler CreateHandler(Uri url) => CreateHandler(url, reason => LogRejected(url, reason));

    /// <summary>Sends one request on a new connection, without retries, and logs TLS failures.</summary>
    /// <returns>The response, and the socket of its connection.</returns>
    /// <exception cref="IOException">No response was received.</exception>
    public async Task<(HttpResponseMessage Response, Socket Socket)> SendOnceAsync(
        Uri url,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Stream? established = null;
        Socket? socket = null;
        string? rejection = null;
        using var handler = CreateHandler(url, reason => rejection = reason);
        var connect = handler.ConnectCallback!;
        // Allow only one connection attempt. The handler would otherwise retry when a connection closes without a
        // response, bypassing the caller's backoff.
        handler.ConnectCallback = async (context, token) =>
        {
            if (established is not null)
                throw new IOException("connection closed without a response");
            var stream = await connect(context, token);
            socket = ((NetworkStream)stream).Socket;
            return stream;
        };
        handler.PlaintextStreamFilter = (context, _) =>
        {
            if (context.InitialRequestMessage == request)
                established = context.PlaintextStream;
            return ValueTask.FromResult(context.PlaintextStream);
        };
        using var client = new HttpMessageInvoker(handler, disposeHandler: false);
        try
        {
            var response = await client.SendAsync(request, cancellationToken);
            lock (gate)
                lastErrors.Remove(url.Authority);
            return (response, socket!);
        }
        catch (HttpRequestException exception)
        {
            throw new IOException(DescribeFailure(url, exception, rejection, established), exception);
        }
    }

    /// <summary>
    /// Returns whether the certificate of an incoming connection identifies the peer at <paramref name="peerUrl"/>. The
    /// check is as strict as it would be for an outgoing connection to that URL. The listener has already checked the
    /// CA, revocation, the allowed names and the source address.
    /// </summary>
    /// <param name="certificate">The peer's certificate, or <c>null</c> if the listener did not require one.</param>
    public bool Authenticates(X509Certificate2? certificate, string peerUrl)
    {
        if (!Uri.TryCreate(peerUrl, UriKind.Absolute, out var url))
            return false;
        if (url.Scheme is "http" or "unix" || certificates is { Options.SelfSigned: true })
            return true;
        if (certificate is null || certificates is null)
            return false;
        // With these options, peer client certificates are not expected to contain the member's host name.
        return certificates.Options is { SkipClientSanVerification: true } or { DialCertFile.Length: > 0 }
            || UnixSockets.IsUnix(url)
            || CertificateHosts.Match(certificate, url.IdnHost);
    }

    SocketsHttpHandler CreateHandler(Uri url, Action<string> reject)
    {
        var isProxied = !Proxies.IsBypassed(url);
        return new()
        {
            SslOptions = OptionsFor(url, reject),
            UseProxy = isProxied,
            Proxy = Proxies,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            MaxResponseDrainSize = 0,
            ConnectTimeout = TlsOptions.HandshakeTimeout,
            ConnectCallback = (context, cancellationToken) =>
                SocketDialer.ConnectAsync(
                    UnixSockets.EndPointOf(url)
                        ?? new DnsEndPoint(context.DnsEndPoint.Host.Trim('[', ']'), context.DnsEndPoint.Port),
                    from,
                    cancellationToken
                ),
        };
    }

    string DescribeFailure(Uri url, HttpRequestException failure, string? rejection, Stream? established)
    {
        var cause = failure.GetBaseException().Message;
        if (rejection is not null)
        {
            LogRejected(url, rejection);
            return $"TLS handshake with {url.Authority}: {rejection}";
        }
        // With TLS 1.3, a peer validates the client certificate after this side has completed the handshake, and its
        // alert can be lost when it closes the connection. The log message starts like etcd's for this failure.
        if (established is SslStream)
            return LogRejectedByPeer(
                url,
                "remote error: tls: bad certificate (assumed, because the peer closed the connection right after the"
                    + " TLS handshake; see the peer's log for the reason)"
            );
        if (failure.InnerException is AuthenticationException)
            return $"TLS handshake with {url.Authority}: {LogRejectedByPeer(url, cause)}";
        return Proxies.GetProxy(url) is { } proxy
            ? ProxyErrorHandler.Describe(proxy, url, failure.StatusCode, cause)
            : cause;
    }

    SslClientAuthenticationOptions OptionsFor(Uri url, Action<string> reject)
    {
        if (certificates is null)
            return TlsClient.Options(certificate: null, trusted: null, server =>
            {
                if (!server.IsValid)
                    reject(
                        server.MatchesHost ? server.Chain.Reason : $"the certificate is not valid for {server.Host}"
                    );
                return server.IsValid;
            });
        var material = certificates.Current;
        var options = TlsClient.Options(
            material.Client,
            material.TrustedCAs is { } trustedCAs ? () => trustedCAs : null,
            server =>
            {
                if (certificates.Options.SelfSigned || Validate(url, server, material) is not { } error)
                    return true;
                reject(error);
                return false;
            }
        );
        options.EnabledSslProtocols = certificates.Options.Protocols;
        options.CipherSuitesPolicy = certificates.Suites;
        return options;
    }

    string? Validate(Uri url, ServerCertificate server, TlsMaterial material) =>
        CertificateValidator.Validate(server.Certificate, server.Chain, material, certificates!.Options)
        // A Unix socket has no host name to match.
        ?? (
            server.MatchesHost || UnixSockets.IsUnix(url)
                ? null
                : $"certificate of \"{server.Certificate.Subject}\": not valid for {url.DnsSafeHost}"
        );

    void LogRejected(Uri url, string reason)
    {
        if (IsNewError(url, reason))
            TlsLog.PeerRejected(logger, url.Authority, "", reason, suppressed: 0);
    }

    string LogRejectedByPeer(Uri url, string reason)
    {
        if (IsNewError(url, reason))
            TlsLog.RejectedByPeer(logger, url.Authority, reason);
        return reason;
    }

    /// <summary>
    /// Returns whether the error differs from the last error for this peer, so that retries do not repeat the same log
    /// message.
    /// </summary>
    bool IsNewError(Uri url, string error)
    {
        lock (gate)
        {
            if (lastErrors.TryGetValue(url.Authority, out var last) && last == error)
                return false;
            lastErrors[url.Authority] = error;
            return true;
        }
    }
}
