using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Net;
using Store.Net.Certificates;
using Store.Net.Dialing;
using Store.Net.Listeners;
using Store.Protocol;

namespace Store.Startup;

/// <summary>Loads the certificates that the flags name. This comes first, so that a bad file fails the start
/// early.</summary>
static class TlsStartup
{
    /// <summary>Returns null if no certificate is configured.</summary>
    public static TlsAcceptor? ForClients(ServerOptions options, TimeProvider time, ILogger logger)
    {
        var urls = options
            .ListenClientUrls.Concat(options.ListenClientHttpUrls)
            .Concat(options.ListenMetricsUrls)
            .Where(url => !UnixSockets.IsUnix(url));
        WarnIfPlaintext(options.ClientTls, "listen-client-urls", options.ListenClientUrls, logger);
        return Open(options.ClientTls, options.DataDirectory, urls, time, logger) is { } certificates
            ? new(certificates, "client", logger)
            : null;
    }

    /// <summary>Both directions use the same files. The acceptor is null if no certificate is configured.</summary>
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
            certificates is null ? null : new(certificates, "peer", logger),
            new(certificates, options.PeerLocalAddress, logger)
            {
                Proxies = ProxyRules.Read(Environment.GetEnvironmentVariable),
            }
        );
    }

    static CertificateStore? Open(
        TlsOptions tls,
        string dataDirectory,
        IEnumerable<Uri> urls,
        TimeProvider time,
        ILogger logger
    ) =>
        tls.IsConfigured
            ? CertificateStore.Open(SelfSignedCertificate.Provide(tls, dataDirectory, urls, time), time, logger)
            : null;

    static void WarnIfPlaintext(TlsOptions tls, string flag, IEnumerable<Uri> urls, ILogger logger)
    {
        foreach (var url in urls.Where(url => tls.IsConfigured && url.Scheme == "http"))
            TlsLog.CertificatesUnused(
                logger,
                $"--{flag} has {url.OriginalString}, which is served in clear; write https://"
            );
    }

    /// <summary>A member behind NAT could not bind to its advertised address, and would fail every dial.</summary>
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
                $"--set-member-localaddr: {address}, the first IP address in --initial-advertise-peer-urls, is"
                    + " not one of this machine; remove the flag or correct the URLs"
            );
        }
    }
}
