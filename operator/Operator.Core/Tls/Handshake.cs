using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>The result of a TLS handshake with a member.</summary>
/// <param name="Serial">
/// The serial number of the certificate that the member presented, or <c>null</c> if the handshake failed before the
/// member presented a certificate.
/// </param>
/// <param name="AcceptsNext">Whether the member accepted a certificate from the next CA.</param>
public sealed record Handshake(string? Serial, bool AcceptsNext);

/// <summary>
/// A TLS handshake that the operator must perform to learn which certificate a member presents or trusts.
/// </summary>
/// <param name="UseNextCA">Whether to present a certificate from the next CA instead of the current one.</param>
public sealed record HandshakeRequest(MemberName Member, TlsSide Side, bool UseNextCA)
{
    /// <summary>
    /// Returns the handshakes that the operator must perform. Handshakes are needed while a new CA is being announced,
    /// and until each member has presented its current certificate. No handshakes are needed in the steady state.
    /// </summary>
    public static IEnumerable<HandshakeRequest> Required(ClusterView view)
    {
        foreach (var side in TlsSides.All)
        {
            var announcing = CARotation.IsAnnouncing(view, side);
            foreach (var pod in view.Pods)
            {
                if (
                    MemberName.FromPodName(view.Name, pod.Metadata.Name) is { } member
                    && pod.Status is { Phase: "Running", PodIP.Length: > 0 }
                    && ClientModes.ServesTls(pod, side)
                    && (announcing || !CertificateReport.IsLoaded(view, member, side))
                )
                    yield return new HandshakeRequest(member, side, announcing);
            }
        }
    }
}
