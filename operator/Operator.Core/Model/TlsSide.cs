using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Identifies the client port or the peer port of a member. Each port has its own CA, so that a client certificate
/// cannot be used to impersonate a member.
/// </summary>
public enum TlsSide
{
    Client,
    Peer,
}

/// <summary>Provides access to the client or peer TLS settings in the spec and status of a StoreCluster.</summary>
public static class TlsSides
{
    public static readonly IReadOnlyList<TlsSide> All = [TlsSide.Client, TlsSide.Peer];

    /// <summary>Returns "client" or "peer", as used in object and field names.</summary>
    public static string ToName(this TlsSide side) => side == TlsSide.Client ? "client" : "peer";

    public static IssuerSpec Issuer(this StoreClusterSpec spec, TlsSide side) =>
        side == TlsSide.Client ? spec.Tls.Client.Issuer : spec.Tls.Peer.Issuer;

    public static TrustBundleSpec? TrustBundle(this StoreClusterSpec spec, TlsSide side) =>
        side == TlsSide.Client ? spec.Tls.Client.TrustBundle : spec.Tls.Peer.TrustBundle;

    /// <summary>Returns the status of this side's CA rotation, or <c>null</c> if none is in progress.</summary>
    public static RotationStatus? Rotation(this StoreClusterStatus status, TlsSide side) =>
        side == TlsSide.Client ? status.Tls?.ClientRotation : status.Tls?.PeerRotation;

    public static TlsStatus With(this TlsStatus status, TlsSide side, RotationStatus? rotation) =>
        side == TlsSide.Client ? status with { ClientRotation = rotation } : status with { PeerRotation = rotation };
}
