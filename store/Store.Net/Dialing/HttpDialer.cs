using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Store.Net.Certificates;
using Store.Tls;

namespace Store.Net.Dialing;

/// <summary>Opens HTTP connections to other members, through a forward proxy if the environment names one. With TLS it
/// presents this member's certificate and verifies the peer's, using the files as they are on disk now.</summary>
/// <param name="certificates">Null: no certificate of its own, and the system's CAs.</param>
/// <param name="from">The source address; null lets the system choose.</param>
public sealed class HttpDialer(CertificateStore? certificates, IPAddress? from, ILogger logger)
{
    readonly Lock gate = new();
    readonly Dictionary<string, string> lastErrors = new(StringComparer.Ordinal);

    public ProxyRules Proxies { get; init; } = ProxyRules.None;

    /// <summary>A handler for requests to one member. Create one for each connection: it keeps the certificates that
    /// were current when it was created.</summary>
    public SocketsHttpHandler HttpHandler(Uri url) => HttpHandler(url, reason => LogRejected(url, reason));

    /// <summary>Sends one request on a new connection, without retries, and logs TLS failures.</summary>
    /// <returns>The response, and the socket if neither TLS nor a tunnel is on top of it.</returns>
    /// <exception cref="IOException">There was no response.</exception>
    public async Task<(HttpResponseMessage Response, Socket? Socket)> SendOnceAsync(
        Uri url,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Stream? established = null;
        string? rejection = null;
        using var handler = HttpHandler(url, reason => rejection = reason);
        var connect = handler.ConnectCallback!;
        // The handler would retry when a connection ends without a response, and so defeat the caller's backoff.
        handler.ConnectCallback = (context, token) =>
            established is null ? connect(context, token) : throw new IOException("closed without a response");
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
            return (response, (established as NetworkStream)?.Socket);
        }
        catch (HttpRequestException exception)
        {
            throw new IOException(Explain(url, exception, rejection, established), exception);
        }
    }

    /// <summary>
    /// Whether a peer that connected with this certificate is authenticated as strongly as if this member had dialed
    /// the URL. The listener has already checked the CA, revocation, the allowed names and the source address.
    /// </summary>
    /// <param name="certificate">Null if the listener did not require one.</param>
    public bool Authenticates(X509Certificate2? certificate, string peerUrl)
    {
        if (!Uri.TryCreate(peerUrl, UriKind.Absolute, out var url))
            return false;
        if (url.Scheme is "http" or "unix" || certificates is { Options.SelfSigned: true })
            return true;
        if (certificate is null || certificates is null)
            return false;
        // With these options, the certificates that members dial with are not expected to name their hosts.
        return certificates.Options is { SkipClientSanVerification: true } or { DialCertFile.Length: > 0 }
            || UnixSockets.IsUnix(url)
            || (Uri.CheckHostName(url.IdnHost) != UriHostNameType.Unknown && certificate.MatchesHostname(url.IdnHost));
    }

    SocketsHttpHandler HttpHandler(Uri url, Action<string> reject)
    {
        var proxy = Proxies.For(url);
        return new()
        {
            SslOptions = OptionsFor(url, reject),
            UseProxy = proxy is not null,
            Proxy = proxy,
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

    string Explain(Uri url, HttpRequestException failure, string? rejection, Stream? established)
    {
        var cause = failure.GetBaseException().Message;
        if (rejection is not null)
        {
            LogRejected(url, rejection);
            return $"TLS handshake with {url.Authority}: {rejection}";
        }
        // A member rejects a certificate after the handshake and cannot send an alert then. The words are etcd's.
        if (established is SslStream)
            return LogRejectedByPeer(
                url,
                "remote error: tls: bad certificate (assumed, because the peer closed the connection right after the"
                    + " TLS handshake; its log has the reason)"
            );
        if (failure.InnerException is AuthenticationException)
            return $"TLS handshake with {url.Authority}: {LogRejectedByPeer(url, cause)}";
        return Proxies.For(url) is { Address: { } proxy }
            ? $"through the proxy {proxy.Authority}: {cause.TrimEnd('.')}; it must allow CONNECT to {url.Authority},"
                + " or NO_PROXY must list the member"
            : cause;
    }

    SslClientAuthenticationOptions OptionsFor(Uri url, Action<string> reject)
    {
        if (certificates is null)
            return new() { AllowTlsResume = false };
        var material = certificates.Current;
        var options = TlsClient.Options(material.Client, material.TrustedCas is { } cas ? () => cas : null, server =>
        {
            if (certificates.Options.SelfSigned || Validate(url, server, material) is not { } error)
                return true;
            reject(error);
            return false;
        });
        options.CertificateChainPolicy ??= ChainValidator.Policy(trusted: null, ChainValidator.ServerAuth);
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
                : $"certificate of \"{server.Certificate.Subject}\": not for {url.DnsSafeHost}"
        );

    void LogRejected(Uri url, string reason)
    {
        if (IsNewError(url, reason))
            TlsLog.PeerRejected(logger, url.Authority, "", reason, suppressed: 0);
    }

    string LogRejectedByPeer(Uri url, string reason)
    {
        if (IsNewError(url, reason))
            TlsLog.PeerRefused(logger, url.Authority, reason);
        return reason;
    }

    /// <summary>Attempts are repeated for as long as it takes; the line is not.</summary>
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
