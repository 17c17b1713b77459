using Microsoft.Extensions.Logging;

namespace Store.Net.Certificates;

public static partial class TlsLog
{
    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the certificate is out of date; connections will fail until it is replaced"
    )]
    public static partial void CertificateOutOfDate(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "certificate files cannot be used; the ones before stay in use")]
    public static partial void CertificatesKept(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "reloaded certificate files")]
    public static partial void CertificatesReloaded(ILogger logger, string certFile, string subject, string notAfter);

    [LoggerMessage(Level = LogLevel.Warning, Message = "rejected connection on client endpoint")]
    public static partial void ClientRejected(
        ILogger logger,
        string remoteAddr,
        string serverName,
        string error,
        int suppressed
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "rejected connection on peer endpoint")]
    public static partial void PeerRejected(
        ILogger logger,
        string remoteAddr,
        string serverName,
        string error,
        int suppressed
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "a TLS handshake did not come to an end")]
    public static partial void HandshakeUnfinished(
        ILogger logger,
        string side,
        string remoteAddr,
        long tookMs,
        string reason,
        int suppressed
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "serving client traffic securely")]
    public static partial void ServingSecurely(ILogger logger, string traffic, string address);

    [LoggerMessage(Level = LogLevel.Warning, Message = "certificates are given but nothing is served with them")]
    public static partial void CertificatesUnused(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "peer refused the connection")]
    public static partial void PeerRefused(ILogger logger, string peer, string reason);
}
