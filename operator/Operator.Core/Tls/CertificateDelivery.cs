using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Brings new certificates to pods that run.</summary>
/// <remarks>
/// A kubelet looks at the Secrets of a pod when it next comes to that pod, which may take it more than a minute, and a
/// rotation waits for it once a phase. It comes to a pod at once when the pod itself changes. So a member that was
/// <em>seen</em> to show or to trust something old gets an annotation, once for each content of its Secrets. Nothing is
/// restarted by it; where a kubelet takes no notice, it comes in its own time as before.
/// </remarks>
static class CertificateDelivery
{
    /// <summary>Null when nobody was seen with something old, or has been asked already.</summary>
    public static Decision.Act? Hasten(Diagnosis diagnosis) =>
        diagnosis.View.First(diagnosis.Members.Select(member => Refresh(diagnosis.View, member)).OfType<Step>());

    static RefreshPod? Refresh(ClusterView view, MemberHealth member) =>
        member is { Pod.Metadata: { DeletionTimestamp: null } pod }
        && TlsSides.All.Any(side => IsBehind(view, member.Name, side))
        && Contents(view, member.Name) is { } contents
        && pod.Annotations?.Contains(KeyValuePair.Create(Annotations.Certificates, contents)) != true
            ? new RefreshPod(pod.Name, pod.Uid, contents)
            : null;

    /// <summary>A handshake of this pass told of another certificate than the Secret's, or refused one of an authority
    /// that the Secret trusts.</summary>
    static bool IsBehind(ClusterView view, MemberName member, TlsSide side)
    {
        if (view.Tls.Handshakes.GetValueOrDefault((member, side)) is not { Serial: { } shown } handshake)
            return false;
        return CARotation.IsAnnouncing(view, side)
            ? !handshake.AcceptsNext
            : CertificateSecret.Leaf(view.Shown(member, side)) is { } leaf && leaf.Serial != shown;
    }

    /// <summary>Null while a Secret is missing: a kubelet could bring nothing.</summary>
    static string? Contents(ClusterView view, MemberName member)
    {
        var secrets = TlsSides.All.Select(side => view.Shown(member, side)).ToList();
        return secrets.Contains(null)
            ? null
            : Fingerprint.Of(
                string.Join(
                    '\n',
                    secrets.Select(secret =>
                        OwnedSecret.Text(secret, CertificateSecret.CertificateEntry)
                        + OwnedSecret.Text(secret, CertificateSecret.AuthorityEntry)
                    )
                )
            );
    }
}
