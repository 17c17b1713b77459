using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Store.Protocol;

namespace Store.Server;

/// <summary>Both directions of the peers' TLS, on the same files.</summary>
/// <param name="Listening">Null without a certificate: then no peer URL is https either.</param>
sealed record PeerTls(TlsAcceptor? Listening, HttpDialer Dialing)
{
    /// <exception cref="ConfigurationException">A file or the address of outgoing connections cannot be used.</exception>
    public static PeerTls Open(ServerOptions options, TimeProvider time, ILogger logger)
    {
        RequireOwn(options.PeerLocalAddress);
        var proxies = ProxyRules.Read(Environment.GetEnvironmentVariable);
        if (!options.PeerTls.IsConfigured)
            return new(null, new(null, options.PeerLocalAddress, logger) { Proxies = proxies });
        foreach (var url in options.ListenPeerUrls.Where(url => url.Scheme == "http"))
            TlsLog.CertificatesUnused(
                logger,
                $"--listen-peer-urls has {url.OriginalString}, which is served in clear; write https://"
            );
        var certificates = CertificateStore.Open(
            SelfSignedCertificate.Provide(options.PeerTls, options.DataDirectory, options.ListenPeerUrls, time),
            time,
            logger
        );
        return new(
            new(certificates, "peer", logger),
            new(certificates, options.PeerLocalAddress, logger) { Proxies = proxies }
        );
    }

    /// <summary>A member behind a translated address would otherwise reach nobody, and say so without end.</summary>
    static void RequireOwn(IPAddress? address)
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
