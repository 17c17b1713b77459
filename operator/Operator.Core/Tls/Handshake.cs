using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>What a handshake with a member told.</summary>
/// <param name="Serial">Of the certificate that it showed; null when it did not come so far.</param>
/// <param name="AcceptsNext">Whether it took a certificate that the next authority had signed.</param>
public sealed record Handshake(string? Serial, bool AcceptsNext);

/// <summary>A TLS handshake that the operator needs, to learn what a member presents or trusts.</summary>
/// <param name="ByNext">With a certificate of the next authority; else with one of the authority in use.</param>
public sealed record HandshakeRequest(MemberName Member, TlsSide Side, bool ByNext)
{
    /// <summary>While an authority is announced, and until each member has been seen to show its present certificate;
    /// none at rest.</summary>
    public static IEnumerable<HandshakeRequest> Of(ClusterView view)
    {
        foreach (var side in TlsSides.All)
        {
            var announcing = CARotation.IsAnnouncing(view, side);
            foreach (var pod in view.Pods)
            {
                if (
                    MemberName.OfPod(view.Name, pod.Metadata.Name) is { } member
                    && pod.Status is { Phase: "Running", PodIP.Length: > 0 }
                    && ClientModes.ServesTls(pod, side)
                    && (announcing || !CertificateReport.Loaded(view, member, side))
                )
                    yield return new HandshakeRequest(member, side, announcing);
            }
        }
    }
}
