using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>The result of a TLS handshake with a member.</summary>
/// <param name="Serial">
/// The serial number of the certificate that the member presented, or <c>null</c> if the handshake failed before the
/// member presented a certificate.
/// </param>
/// <param name="AcceptsNext">Whether the member accepted a certificate from the next CA.</param>
public sealed record Handshake(string? Serial, bool AcceptsNext)
{
    /// <summary>The TLS error, if any. That a member does not accept the next CA yet is not an error.</summary>
    public string? Error { get; init; }
}

/// <summary>
/// A TLS handshake that the operator must perform to learn which certificate a member presents or trusts.
/// </summary>
/// <param name="UseNextCA">Whether to present a certificate from the next CA instead of the current one.</param>
public sealed record HandshakeRequest(MemberName Member, string Ip, int Port, TlsSide Side, bool UseNextCA)
{
    /// <summary>
    /// Returns the handshakes that the operator must perform. Handshakes are needed while a new CA is being announced,
    /// until each member has presented its current certificate, and while a TLS error could explain a member's state.
    /// No handshakes are needed in the steady state.
    /// </summary>
    /// <param name="view">The cluster view, including the members' reports.</param>
    public static IEnumerable<HandshakeRequest> Required(ClusterView view)
    {
        foreach (var side in TlsSides.All)
        {
            var announcing = CARotation.IsAnnouncing(view, side);
            var port = side == TlsSide.Client ? Ports.Client : Ports.Peer;
            foreach (var pod in view.Pods)
            {
                if (
                    MemberName.FromPodName(view.Name, pod.Metadata.Name) is { } member
                    && pod.Status is { Phase: "Running", PodIP.Length: > 0 }
                    && ClientModes.ServesTls(pod, side)
                    && (announcing || !CertificateReport.IsLoaded(view, member, side) || IsCutOff(view, member, side))
                )
                    yield return new HandshakeRequest(member, pod.Status.PodIP, port, side, announcing);
            }
        }
    }

    /// <summary>Returns the handshakes with backup agents, which present the certificates of their members.</summary>
    public static IEnumerable<HandshakeRequest> ForAgents(ClusterView view) =>
        from agent in AgentTrust.Participants(view)
        let announcing = CARotation.IsAnnouncing(view, TlsSide.Client)
        select new HandshakeRequest(
            agent.Member,
            agent.Pod!.Status.PodIP,
            Ports.AgentControl,
            TlsSide.Client,
            announcing
        );

    /// <summary>Returns the credentials to present. A member must accept all of them.</summary>
    /// <remarks>The operator has no peer certificate of its own, so it presents that of a member.</remarks>
    public static IEnumerable<(Certificate Leaf, string Trusted)> Credentials(
        ClusterView view,
        TlsSide side,
        bool useNextCA
    )
    {
        var secret = side == TlsSide.Client ? view.OperatorCertificate : view.AnyMemberCertificate(side);
        var trusted = side == TlsSide.Client ? view.OperatorTrust : OwnedSecret.Text(secret, CertificateSecret.CAEntry);
        if (trusted is null)
            return [];
        if (useNextCA)
            return ExternalRotation.Announced(view, side).Select(announced => (announced, trusted));
        return CertificateSecret.Leaf(secret) is { KeyPem: not null } leaf ? [(leaf, trusted)] : [];
    }

    static bool IsCutOff(ClusterView view, MemberName member, TlsSide side) =>
        side == TlsSide.Client
            ? !view.Reports.ContainsKey(member) && !view.Rejections.ContainsKey(member) && !view.IsRetired(member)
            : view.Reports.GetValueOrDefault(member) is { Leader: 0 };
}
