using Microsoft.Extensions.Logging;

namespace Store.Server;

static partial class Log
{
    [LoggerMessage(Level = LogLevel.Information, Message = "established TCP streaming connection with remote peer")]
    public static partial void StreamEstablished(
        ILogger logger,
        string streamReaderType,
        string localMemberId,
        string remotePeerId
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "lost TCP streaming connection with remote peer")]
    public static partial void StreamLost(
        ILogger logger,
        string streamReaderType,
        string localMemberId,
        string remotePeerId,
        string error
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "peer became inactive (message send to peer failed)")]
    public static partial void PeerInactive(ILogger logger, string peerId, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "peer connections can be opened in only one direction")]
    public static partial void PeerOneWay(ILogger logger, string remotePeerId, string blocked, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "peer connections can be opened in both directions again")]
    public static partial void PeerTwoWay(ILogger logger, string remotePeerId);

    [LoggerMessage(Level = LogLevel.Warning, Message = "prober detected unhealthy status")]
    public static partial void PeerUnhealthy(
        ILogger logger,
        string roundTripperName,
        string remotePeerId,
        string rtt,
        string error
    );
}
