using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The two ports of a member. Each has its own CA, so that a client certificate cannot be used to act as a
/// member.</summary>
public enum TlsSide
{
    Client,
    Peer,
}

/// <summary>What a StoreCluster says of one side.</summary>
public static class TlsSides
{
    public static readonly IReadOnlyList<TlsSide> All = [TlsSide.Client, TlsSide.Peer];

    /// <summary>client or peer, as in names of objects and of fields.</summary>
    public static string Word(this TlsSide side) => side == TlsSide.Client ? "client" : "peer";

    public static IssuerSpec Issuer(this StoreClusterSpec spec, TlsSide side) =>
        side == TlsSide.Client ? spec.Tls.Client.Issuer : spec.Tls.Peer.Issuer;

    /// <summary>Null unless the CA of this side is being rotated.</summary>
    public static RotationStatus? Rotation(this StoreClusterStatus status, TlsSide side) =>
        side == TlsSide.Client ? status.Tls?.ClientRotation : status.Tls?.PeerRotation;

    public static TlsStatus With(this TlsStatus status, TlsSide side, RotationStatus? rotation) =>
        side == TlsSide.Client ? status with { ClientRotation = rotation } : status with { PeerRotation = rotation };
}
