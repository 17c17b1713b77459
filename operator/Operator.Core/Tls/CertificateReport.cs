using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Builds status.tls.</summary>
public static class CertificateReport
{
    internal static TlsStatus? Build(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.ClusterToken is null || view.Tls.SecretsError is not null)
            return view.Status.Tls;
        var loaded =
            from side in TlsSides.All
            from member in diagnosis.Members
            where WasPresented(view, member.Name, side)
            select LoadedFingerprint(view, member.Name, side);
        List<TrustedCAStatus> trusted = [.. TrustReport.TrustedCAs(diagnosis)];
        var isListed = view.IsBootstrapped || trusted.Exists(ca => ca.TrustedThrough is not null);
        return new TlsStatus
        {
            NextRenewal = MostUrgent(
                TlsSides
                    .All.SelectMany(side => Certificates(diagnosis, side))
                    .Concat(view.Tls.LinkSecrets.Select(ToStatus)),
                view.ObservedAt
            ),
            Loaded = string.Join(' ', loaded) is { Length: > 0 } marks ? marks : null,
            ClientRotation = ClientRotation(diagnosis),
            PeerRotation = view.Status.Rotation(TlsSide.Peer),
            TrustedCAs = isListed && !IsDefault(view.Spec, trusted) ? trusted : null,
        };
    }

    /// <summary>Returns the certificate that is due first, or among overdue ones, the one that expires first.</summary>
    public static CertificateStatus? MostUrgent(IEnumerable<CertificateStatus?> certificates, DateTime now) =>
        certificates.OfType<CertificateStatus>().MinBy(one => (one.RenewAt > now ? one.RenewAt : now, one.NotAfter));

    /// <summary>
    /// Returns the client CA's rotation status, with the end of the overlap recomputed from spec.tls.caOverlapSeconds.
    /// </summary>
    static RotationStatus? ClientRotation(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var rotation = view.Status.Rotation(TlsSide.Client);
        if (rotation is not { Phase: RotationStatus.WaitingForClients })
            return rotation;
        if (!view.Spec.Issuer(TlsSide.Client).IsSelfSigned)
        {
            var copies = CertificateCopies.Read(diagnosis, TlsSide.Client);
            return rotation with { OverlapEndsAt = ExternalRotation.OverlapEnd(view, rotation, copies) };
        }

        var ca = CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, TlsSide.Client)));
        return ca is { Next: not null } ? rotation with { OverlapEndsAt = ClientOverlap.End(view, ca) } : rotation;
    }

    /// <summary>Returns whether each port trusts only the CA that the operator has created for it.</summary>
    static bool IsDefault(StoreClusterSpec spec, List<TrustedCAStatus> trusted) =>
        spec.Tls.DistrustedCAs is null or []
        && TlsSides.All.All(side =>
            spec.Issuer(side).IsSelfSigned && trusted.Count(ca => ca.Port == side.ToName()) <= 1
        );

    static IEnumerable<CertificateStatus?> Certificates(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        var issuer = diagnosis.View.Spec.Issuer(side);
        var secrets = DesiredCertificate.All(diagnosis, side).Select(desired => desired.Secret).ToList();
        if (!issuer.IsSelfSigned)
        {
            var sources = issuer.Provided is null
                ? secrets.Select(SecretNames.Issued)
                : ProvidedCertificates.Names(issuer, side);
            // Copies are intentionally overdue while a rotation is waiting for clients.
            var isHeld = view.Status.Rotation(side)?.Phase == RotationStatus.WaitingForClients;
            return sources
                .Select(source => view.Tls.ExternalSecrets.GetValueOrDefault(source))
                .Concat(isHeld ? [] : secrets.Select(view.Copy))
                .Select(ToStatus);
        }

        var name = SecretNames.CA(view.Name, side);
        var ca = CertificateAuthority.Read(view.Secret(name));
        // Omit the CA while its rotation is waiting for clients. Its renewal is intentionally overdue in that phase,
        // and a separate alert covers that case.
        var waits = view.Status.Rotation(side)?.Phase == RotationStatus.WaitingForClients;
        return secrets.Select(view.Secret).Select(ToStatus).Append(ToStatus(name, waits ? null : ca?.Current));
    }

    static CertificateStatus? ToStatus(V1Secret? secret) =>
        secret is null ? null : ToStatus(secret.Metadata.Name, CertificateSecret.Leaf(secret));

    internal static CertificateStatus? ToStatus(string name, Certificate? certificate) =>
        certificate is { NotAfter: var notAfter, RenewAt: var renewAt }
            ? new()
            {
                Name = name,
                NotAfter = notAfter,
                RenewAt = renewAt.AddTicks(-(renewAt.Ticks % TimeSpan.TicksPerSecond)),
            }
            : null;

    /// <summary>
    /// Returns whether the member is known to use the certificate in its Secret. Also returns <c>true</c> if the member
    /// needs no certificate on this port.
    /// </summary>
    internal static bool IsLoaded(ClusterView view, MemberName member, TlsSide side) =>
        WasPresented(view, member, side)
        || !ClientModes.ServesTls(view.Pods.FirstOrDefault(pod => pod.Metadata.Name == member.Pod), side);

    /// <summary>
    /// Returns whether the member presented its current certificate in a handshake of this or an earlier reconcile.
    /// </summary>
    static bool WasPresented(ClusterView view, MemberName member, TlsSide side) =>
        CertificateSecret.Leaf(view.MemberCertificate(member, side)) is { } leaf
        && (
            view.Tls.Handshakes.GetValueOrDefault((member, side))?.Serial is { } presented
                ? presented == leaf.Serial
                : view.Status.Tls?.Loaded?.Contains(LoadedFingerprint(view, member, side), StringComparison.Ordinal)
                    == true
        );

    static string LoadedFingerprint(ClusterView view, MemberName member, TlsSide side) =>
        Fingerprint.Of($"{member} {side} {CertificateSecret.Leaf(view.MemberCertificate(member, side))?.Serial}")[..8];
}
