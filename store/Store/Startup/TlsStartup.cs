using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Store.Client;
using Store.Config;
using Store.Net;
using Store.Net.Certificates;
using Store.Net.Dialing;
using Store.Net.Listeners;
using Store.Protocol;
using Store.Tls;

namespace Store.Startup;

/// <summary>
/// Loads the configured certificates. They are loaded first, so that startup fails early if a file is invalid.
/// </summary>
static class TlsStartup
{
    /// <summary>
    /// Returns the TLS acceptor for client connections, or <c>null</c> if no certificate is configured.
    /// </summary>
    public static TlsAcceptor? ForClients(ServerOptions options, TimeProvider time, ILogger logger)
    {
        var urls = options
            .ListenClientUrls.Concat(options.ListenClientHttpUrls)
            .Concat(options.ListenMetricsUrls)
            .Where(url => !UnixSockets.IsUnix(url));
        WarnIfPlaintext(options.ClientTls, "listen-client-urls", options.ListenClientUrls, logger);
        return Open(options.ClientTls, options.DataDirectory, urls, time, logger) is { } certificates
            ? new(certificates, "client", FindNamesAsync, logger)
            : null;
    }

    /// <summary>
    /// Returns the TLS acceptor and the dialer for peer connections. Both use the same certificate files. The acceptor
    /// is <c>null</c> if no certificate is configured.
    /// </summary>
    public static (TlsAcceptor? Acceptor, HttpDialer Dialer) ForPeers(
        ServerOptions options,
        TimeProvider time,
        ILogger logger
    )
    {
        RequireLocal(options.PeerLocalAddress);
        WarnIfPlaintext(options.PeerTls, "listen-peer-urls", options.ListenPeerUrls, logger);
        var certificates = Open(options.PeerTls, options.DataDirectory, options.ListenPeerUrls, time, logger);
        return (
            certificates is null ? null : new(certificates, "peer", FindNamesAsync, logger),
            new(certificates, options.PeerLocalAddress, logger)
            {
                Proxies = ProxyRules.Read(Environment.GetEnvironmentVariable),
            }
        );
    }

    /// <summary>Reads the configuration each time, because it can change while the member runs.</summary>
    static Task<string[]> FindNamesAsync(IPAddress address, CancellationToken cancellationToken) =>
        ReverseResolver.FromSystemConfiguration().FindAsync(address, cancellationToken);

    static CertificateStore? Open(
        TlsOptions tls,
        string dataDirectory,
        IEnumerable<Uri> urls,
        TimeProvider time,
        ILogger logger
    ) =>
        tls.IsConfigured
            ? CertificateStore.Open(SelfSignedCertificate.EnsureCreated(tls, dataDirectory, urls, time), time, logger)
            : null;

    static void WarnIfPlaintext(TlsOptions tls, string flag, IEnumerable<Uri> urls, ILogger logger)
    {
        foreach (var url in urls.Where(url => tls.IsConfigured && url.Scheme == "http"))
            TlsLog.CertificatesUnused(
                logger,
                $"--{flag} contains {url.OriginalString}, which is served in plaintext; use https:// to enable TLS"
            );
    }

    /// <summary>
    /// Verifies that the source address is local. A member behind NAT cannot bind to its advertised address, so every
    /// outgoing peer connection would fail.
    /// </summary>
    static void RequireLocal(IPAddress? address)
    {
        if (address is null)
            return;
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, 0));
        }
        catch (SocketException)
        {
            throw new ConfigurationException(
                $"--set-member-localaddr: {address}, the first IP address in --initial-advertise-peer-urls, is not a"
                    + $" local address; remove the flag or correct the URLs"
            );
        }
    }
}
