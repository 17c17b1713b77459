using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Store.Tls;

namespace Store.Server;

/// <summary>Opens HTTP connections to other members, through a forward proxy if the environment names one. With TLS it
/// presents this member's certificate and verifies the peer's, using the files as they are on disk now.</summary>
/// <param name="certificates">Null: no certificate of its own, and the system's CAs.</param>
/// <param name="from">The source address; null lets the system choose.</param>
sealed class HttpDialer(CertificateStore? certificates, IPAddress? from, ILogger logger)
{
    readonly Lock gate = new();
    readonly Dictionary<string, string> complaints = new(StringComparer.Ordinal);

    public ProxyRules Proxies { get; init; } = ProxyRules.None;

    /// <summary>Opens a TCP connection from the configured source address.</summary>
    public async Task<NetworkStream> ConnectAsync(DnsEndPoint to, CancellationToken cancellationToken)
    {
        var socket = from is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : new Socket(from.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            if (from is not null)
                socket.Bind(new IPEndPoint(from, 0));
            await socket.ConnectAsync(to.Host.Trim('[', ']'), to.Port, cancellationToken);
            return new(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    static async Task<NetworkStream> ConnectToFileAsync(EndPoint file, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(file, cancellationToken);
            return new(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A handler for requests to one member. Create one for each connection: it keeps the certificates that
    /// were current when it was created.</summary>
    public SocketsHttpHandler HttpHandler(Uri url) => HttpHandler(url, reason => Rejected(url, reason));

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
        string? refusal = null;
        using var handler = HttpHandler(url, reason => refusal = reason);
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
                complaints.Remove(url.Authority);
            return (response, (established as NetworkStream)?.Socket);
        }
        catch (HttpRequestException exception)
        {
            throw new IOException(Explain(url, exception, refusal, established), exception);
        }
    }

    /// <summary>
    /// Whether a peer that connected with this certificate is authenticated as strongly as if this member had dialed
    /// the URL. The listener has already checked the CA, revocation, the allowed names and the source address.
    /// </summary>
    /// <param name="certificate">Null if the listener did not require one.</param>
    public bool Proves(X509Certificate2? certificate, string peerUrl)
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
            ConnectCallback = async (context, cancellationToken) =>
                UnixSockets.EndPointOf(url) is { } file
                    ? await ConnectToFileAsync(file, cancellationToken)
                    : await ConnectAsync(context.DnsEndPoint, cancellationToken),
        };
    }

    string Explain(Uri url, HttpRequestException failure, string? refusal, Stream? established)
    {
        var cause = failure.GetBaseException().Message;
        if (refusal is not null)
        {
            Rejected(url, refusal);
            return $"TLS handshake with {url.Authority}: {refusal}";
        }
        // A member rejects a certificate after the handshake and cannot send an alert then. The words are etcd's.
        if (established is SslStream)
            return RefusedBy(
                url,
                "remote error: tls: bad certificate (assumed, because the peer closed the connection right after the"
                    + " TLS handshake; its log has the reason)"
            );
        if (failure.InnerException is AuthenticationException)
            return $"TLS handshake with {url.Authority}: {RefusedBy(url, cause)}";
        return Proxies.For(url) is { Address: { } proxy }
            ? $"through the proxy {proxy.Authority}: {cause.TrimEnd('.')}; it must allow CONNECT to {url.Authority},"
                + " or NO_PROXY must list the member"
            : cause;
    }

    SslClientAuthenticationOptions OptionsFor(Uri url, Action<string> reject)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = url.DnsSafeHost, AllowTlsResume = false };
        if (certificates is null)
            return options;
        var material = certificates.Current;
        options.ClientCertificateContext = material.Dialled;
        options.EnabledSslProtocols = certificates.Options.Protocols;
        options.CipherSuitesPolicy = certificates.Suites;
        options.CertificateChainPolicy = ChainValidator.Policy(material.Authorities, ChainValidator.ServerAuth);
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            if (
                certificates.Options.SelfSigned
                || RefusalOf(url, certificate as X509Certificate2, chain, errors, material) is not { } refusal
            )
                return true;
            reject(refusal);
            return false;
        };
        return options;
    }

    string? RefusalOf(
        Uri url,
        X509Certificate2? certificate,
        X509Chain? chain,
        SslPolicyErrors errors,
        TlsMaterial material
    )
    {
        if (CertificateValidator.Refusal(certificate, chain, material, certificates!.Options) is { } refusal)
            return refusal;
        // A file has no name that could stand in a certificate.
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && !UnixSockets.IsUnix(url)
            ? $"certificate of \"{certificate!.Subject}\": not for {url.DnsSafeHost}"
            : null;
    }

    void Rejected(Uri url, string reason)
    {
        if (IsNews(url, reason))
            TlsLog.ConnectionRejected(logger, "peer", url.Authority, "", reason, suppressed: 0);
    }

    string RefusedBy(Uri url, string reason)
    {
        if (IsNews(url, reason))
            TlsLog.PeerRefused(logger, url.Authority, reason);
        return reason;
    }

    /// <summary>Attempts are repeated for as long as it takes; the line is not.</summary>
    bool IsNews(Uri url, string complaint)
    {
        lock (gate)
        {
            if (complaints.TryGetValue(url.Authority, out var said) && said == complaint)
                return false;
            complaints[url.Authority] = complaint;
            return true;
        }
    }
}
