using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Builds status.tls.</summary>
static class CertificateReport
{
    public static TlsStatus? Build(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.ClusterToken is null || view.Tls.SecretsError is not null)
            return view.Status.Tls;
        var loaded =
            from side in TlsSides.All
            from member in diagnosis.Members
            where WasPresented(view, member.Name, side)
            select Mark(view, member.Name, side);
        return new TlsStatus
        {
            // Of those that are overdue, the one that expires first.
            NextRenewal = TlsSides
                .All.SelectMany(side => Certificates(diagnosis, side))
                .OfType<CertificateStatus>()
                .MinBy(one => (one.RenewAt > view.ObservedAt ? one.RenewAt : view.ObservedAt, one.NotAfter)),
            Loaded = string.Join(' ', loaded) is { Length: > 0 } marks ? marks : null,
            ClientRotation = view.Spec.Issuer(TlsSide.Client).IsSelfSigned ? ClientRotation(view) : null,
            PeerRotation = view.Status.Rotation(TlsSide.Peer),
        };
    }

    /// <summary>The end of the overlap follows spec.tls.caOverlapSeconds.</summary>
    static RotationStatus? ClientRotation(ClusterView view) =>
        view.Status.Rotation(TlsSide.Client) is { Phase: RotationStatus.WaitingForClients } waiting
        && CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, TlsSide.Client))) is { Next: not null } ca
            ? waiting with
            {
                OverlapEndsAt = ClientOverlap.End(view, ca),
            }
            : view.Status.Rotation(TlsSide.Client);

    static IEnumerable<CertificateStatus?> Certificates(Diagnosis diagnosis, TlsSide side)
    {
        var (view, issuer) = (diagnosis.View, diagnosis.View.Spec.Issuer(side));
        if (issuer.Provided is not null)
            return ProvidedCertificates
                .Names(issuer, side)
                .Select(name => Of(view.Tls.ExternalSecrets.GetValueOrDefault(name)));
        var name = SecretNames.CA(view.Name, side);
        var authority = issuer.IsSelfSigned ? CertificateAuthority.Read(view.Secret(name)) : null;
        // A CA that waits for clients is overdue on purpose, and has its own alert.
        var waits = view.Status.Rotation(side)?.Phase == RotationStatus.WaitingForClients;
        return DesiredCertificate
            .OfAll(diagnosis, side)
            .Select(wanted => Of(view.Issued(side, wanted.Secret)))
            .Append(Of(name, waits ? null : authority?.Current));
    }

    static CertificateStatus? Of(V1Secret? secret) =>
        secret is null ? null : Of(secret.Metadata.Name, CertificateSecret.Leaf(secret));

    static CertificateStatus? Of(string name, Certificate? certificate) =>
        certificate is { NotAfter: var notAfter, RenewAt: var renewAt }
            ? new()
            {
                Name = name,
                NotAfter = notAfter,
                RenewAt = renewAt.AddTicks(-(renewAt.Ticks % TimeSpan.TicksPerSecond)),
            }
            : null;

    /// <summary>Whether this member is known to use the certificate in its Secret, or needs none on this
    /// side.</summary>
    public static bool Loaded(ClusterView view, MemberName member, TlsSide side) =>
        WasPresented(view, member, side)
        || !ClientModes.ServesTls(view.Pods.FirstOrDefault(pod => pod.Metadata.Name == member.Pod), side);

    /// <summary>In a handshake of this reconcile or an earlier one.</summary>
    static bool WasPresented(ClusterView view, MemberName member, TlsSide side) =>
        CertificateSecret.Leaf(view.Shown(member, side)) is { } leaf
        && (
            view.Tls.Handshakes.GetValueOrDefault((member, side))?.Serial is { } presented
                ? presented == leaf.Serial
                : view.Status.Tls?.Loaded?.Contains(Mark(view, member, side), StringComparison.Ordinal) == true
        );

    static string Mark(ClusterView view, MemberName member, TlsSide side) =>
        Fingerprint.Of($"{member} {side} {CertificateSecret.Leaf(view.Shown(member, side))?.Serial}")[..8];
}
