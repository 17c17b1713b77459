using Microsoft.Extensions.Logging;

namespace Store.Net.Certificates;

public static partial class TlsLog
{
    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "certificate is expired or not yet valid; connections will fail until it is replaced"
    )]
    public static partial void CertificateOutsideValidityPeriod(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "failed to reload certificate files; continuing with the previous certificates"
    )]
    public static partial void CertificateReloadFailed(ILogger logger, string reason);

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

    [LoggerMessage(Level = LogLevel.Information, Message = "TLS handshake did not complete")]
    public static partial void HandshakeIncomplete(
        ILogger logger,
        string side,
        string remoteAddr,
        long tookMs,
        string reason,
        int suppressed
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "serving client traffic securely")]
    public static partial void ServingSecurely(ILogger logger, string traffic, string address);

    [LoggerMessage(Level = LogLevel.Warning, Message = "certificates are configured but no listener uses them")]
    public static partial void CertificatesUnused(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "peer rejected the connection")]
    public static partial void RejectedByPeer(ILogger logger, string peer, string reason);
}
