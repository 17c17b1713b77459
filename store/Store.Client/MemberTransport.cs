using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Store.Tls;

namespace Store.Client;

/// <summary>Opens the connections to a member, over TCP or a Unix socket, in plaintext or with TLS.</summary>
public static class MemberTransport
{
    /// <summary>The shortest keepalive time and timeout that <see cref="SocketsHttpHandler"/> accepts.</summary>
    static readonly TimeSpan MinKeepAlive = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Creates the handler. A connection attempt outlives the request that started it by up to five seconds, so a slow
    /// attempt can serve a later request.
    /// </summary>
    public static HttpMessageHandler CreateHandler(MemberOptions options) =>
        new SocketsHttpHandler
        {
            ConnectCallback = (context, cancellationToken) => ConnectAsync(options, context, cancellationToken),
            KeepAlivePingDelay = KeepAlive(options.KeepAliveTime),
            KeepAlivePingTimeout = KeepAlive(options.KeepAliveTimeout),
            // Proxy variables are usually meant for the Internet, and proxies do not forward plaintext gRPC.
            UseProxy = false,
            // A compromised member could redirect its client to addresses that the attacker cannot reach directly.
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxResponseHeadersLength = options.MaxHeaderKiB,
        };

    static async ValueTask<Stream> ConnectAsync(
        MemberOptions options,
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(options.DialTimeout ?? MemberOptions.DefaultDialTimeout);
        var request = context.InitialRequestMessage;
        var url = request.RequestUri!;
        try
        {
            var stream = await SocketDialer.ConnectAsync(AddressOf(options, url), source: null, limit.Token);
            return url.Scheme == Uri.UriSchemeHttps
                ? await HandshakeAsync(stream, options, request, limit.Token)
                : stream;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // gRPC reports a socket error as Unavailable, and would report a cancellation as the caller's own.
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    static EndPoint AddressOf(MemberOptions options, Uri url) =>
        MemberOptions.IsUnixSocket(options.Endpoint)
            ? new UnixDomainSocketEndPoint(options.Endpoint.LocalPath)
            : options.Address ?? new DnsEndPoint(url.IdnHost, url.Port);

    /// <summary>
    /// Performs the handshake in place of the handler, whose own options hold either a chain that never changes or a
    /// callback that returns a certificate without its intermediates.
    /// </summary>
    static async Task<Stream> HandshakeAsync(
        Stream stream,
        MemberOptions options,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var secured = new SslStream(stream);
        try
        {
            var tls = options.Tls?.Invoke() ?? ReadTlsFiles(options);
            tls.TargetHost = request.RequestUri!.IdnHost;
            if (request.Version == HttpVersion.Version20)
                tls.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
            await secured.AuthenticateAsClientAsync(tls, cancellationToken);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    static SslClientAuthenticationOptions ReadTlsFiles(MemberOptions options) =>
        new ServerTrust(options.CAFile, caAdvice: "specify its CA with --cacert").SslOptions(
            options.InsecureSkipVerify,
            options is { CertFile: { } cert, KeyFile: { } key } ? CredentialFiles.ReadCertificate(cert, key) : null
        );

    static TimeSpan KeepAlive(TimeSpan time)
    {
        if (time == TimeSpan.Zero)
            return Timeout.InfiniteTimeSpan;
        return time < MinKeepAlive ? MinKeepAlive : time;
    }
}
