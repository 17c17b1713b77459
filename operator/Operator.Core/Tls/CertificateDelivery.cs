using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Speeds up the delivery of new certificates to running pods.</summary>
/// <remarks>
/// The kubelet refreshes mounted Secrets during its periodic pod sync, which can take more than a minute. A CA rotation
/// waits for this refresh in every phase. Any change to the pod triggers a sync immediately, so the operator annotates
/// the pod of each member that presents or trusts an outdated certificate. The annotation is updated once for each
/// version of the member's Secrets, and does not restart the pod. If the kubelet ignores the change, the periodic sync
/// still delivers the Secrets. A backup agent in its own pod gets the annotation of its member.
/// </remarks>
static class CertificateDelivery
{
    /// <summary>
    /// Returns the step that triggers a pod sync, or <c>null</c> if no member is outdated or the sync was already
    /// triggered.
    /// </summary>
    public static Decision.Execute? TriggerSync(Diagnosis diagnosis) =>
        diagnosis.View.NextStep(diagnosis.Members.Select(member => Refresh(diagnosis.View, member)).OfType<Step>());

    static RefreshPod? Refresh(ClusterView view, MemberHealth member) =>
        member is { Pod.Metadata: { DeletionTimestamp: null } pod }
        && (TlsSides.All.Any(side => IsStale(view, member.Name, side)) || AgentTrust.IsStale(view, member.Name))
        && Contents(view, member.Name) is { } contents
        && pod.Annotations?.Contains(KeyValuePair.Create(Annotations.CertificatesHash, contents)) != true
            ? new RefreshPod(pod.Name, pod.Uid, contents)
            : null;

    /// <summary>
    /// Returns whether a handshake in this reconcile showed that the member's mounted Secret is outdated. In that case,
    /// the member either presented a certificate that differs from the one in its Secret, or rejected a certificate
    /// from a CA that it should trust, or the handshake failed.
    /// </summary>
    static bool IsStale(ClusterView view, MemberName member, TlsSide side)
    {
        var handshake = view.Tls.Handshakes.GetValueOrDefault((member, side));
        if (handshake is not { Serial: { } presented, Error: null })
            return handshake?.Error is not null;
        return CARotation.IsAnnouncing(view, side)
            ? !handshake.AcceptsNext
            : CertificateSecret.Leaf(view.MemberCertificate(member, side)) is { } leaf && leaf.Serial != presented;
    }

    /// <summary>
    /// Returns a fingerprint of the member's Secrets. Returns <c>null</c> if a Secret is missing, because the kubelet
    /// then has nothing to deliver.
    /// </summary>
    static string? Contents(ClusterView view, MemberName member)
    {
        var secrets = TlsSides.All.Select(side => view.MemberCertificate(member, side)).ToList();
        return secrets.Contains(null)
            ? null
            : Fingerprint.Of(
                string.Join(
                    '\n',
                    secrets.Select(secret =>
                        OwnedSecret.Text(secret, CertificateSecret.CertificateEntry)
                        + OwnedSecret.Text(secret, CertificateSecret.CAEntry)
                    )
                )
            );
    }
}
