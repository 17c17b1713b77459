using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Implements the phase of a client CA rotation in which clients can use either CA.</summary>
/// <remarks>
/// etcd's Go client reads its CA file only at startup, and the operator cannot see which clients have been restarted.
/// Members therefore keep their certificates from the old CA until a user confirms the rotation or the overlap period
/// ends. During the overlap, the applications' Secret already contains everything that a client needs after the
/// rotation.
/// </remarks>
static class ClientOverlap
{
    /// <summary>How long kubelets may take to update the applications' Secret in running pods.</summary>
    static readonly TimeSpan SecretPropagationDelay = TimeSpan.FromMinutes(2);

    public static bool IsOver(ClusterView view, RotationStatus rotation, CertificateAuthority ca) =>
        view.ObservedAt >= Deadline(view, ca) || IsOver(view, rotation, End(view, ca));

    public static bool IsOver(ClusterView view, RotationStatus rotation, DateTime end)
    {
        var applications = view.Secret(SecretNames.Applications(view.Name));
        var isDelivered =
            applications is null
            || !(view.ObservedAt - CertificateSecret.UpdatedAt(applications) < SecretPropagationDelay);
        return (isDelivered && view.ObservedAt >= end)
            || view.Cluster.GetAnnotation(Annotations.ConfirmCARotation) == rotation.Replaces
            || ClientModes.Running(view).Append(view.Spec.Tls.Client.Mode).All(mode => mode == ClientTlsSpec.Plaintext);
    }

    public static DateTime End(ClusterView view, CertificateAuthority ca) =>
        End(view, ca.Next!.IssuedAt, Deadline(view, ca));

    /// <summary>
    /// Returns the end of the overlap. Other sites are clients too, and only the user knows whether they have the new
    /// CA, so a cluster with sites waits for as long as it can.
    /// </summary>
    public static DateTime End(ClusterView view, DateTime start, DateTime deadline) =>
        HasSites(view) ? deadline : new[] { start.AddSeconds(view.Spec.Tls.CAOverlapSeconds), deadline }.Min();

    /// <summary>Returns the start of the last twelfth of a certificate's lifetime.</summary>
    public static DateTime LastUse(DateTime notBefore, DateTime notAfter) =>
        notAfter.AddSeconds(-Math.Floor((notAfter - notBefore).TotalSeconds / 12));

    public static string Instructions(ClusterView view, RotationStatus rotation)
    {
        var restart = view.Spec.Issuer(TlsSide.Client).Provided is null
            ? $"Restart all clients with the current Secret {SecretNames.Applications(view.Name)}"
            : "Restart all clients with both CAs and with certificates from the new one";
        var sites = HasSites(view) ? ", update the Secret in spec.replication.tlsSecretRef at every other site" : "";
        return $"the client CA is being rotated, and clients that trust only the old CA will stop working at"
            + $" {rotation.OverlapEndsAt:u}. {restart}{sites}, then run 'kubectl annotate storecluster {view.Name} -n"
            + $" {view.Namespace} --overwrite {Annotations.ConfirmCARotation}={rotation.Replaces}'";
    }

    /// <summary>
    /// Returns the members that clients with only the old CA reject before the overlap has ended. A member that is
    /// added during a rotation cannot get a certificate from that CA if the issuer has switched or the key is lost.
    /// </summary>
    public static IReadOnlyList<MemberName> MembersWithoutOldCA(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Status.Rotation(TlsSide.Client)
            is not { Phase: RotationStatus.Announcing or RotationStatus.WaitingForClients } rotation
        )
            return [];
        return
        [
            .. from member in diagnosis.Members
            let secret = view.MemberCertificate(member.Name, TlsSide.Client)
            let leaf = CertificateSecret.Leaf(secret)
            where leaf is not null
            let ca = CertificateValidation.FindCA(leaf, TrustedCA.Join(TrustedCA.In(secret)), view.ObservedAt)
            where ca is not null && ca.KeyId != rotation.Replaces
            select member.Name,
        ];
    }

    /// <summary>Returns a prefix for the <see cref="Instructions"/>, which is empty without such members.</summary>
    public static string DescribeMembersWithoutOldCA(Diagnosis diagnosis) =>
        MembersWithoutOldCA(diagnosis) is [_, ..] members
            ? $"clients that trust only the old CA already cannot connect to {string.Join(", ", members)}, for which"
                + " that CA can no longer issue a certificate; "
            : "";

    static bool HasSites(ClusterView view) => view.Spec.Replication?.Sites is not null;

    /// <summary>
    /// Returns the latest time at which the overlap can end. The last twelfth of the lifetime of each non-renewable
    /// certificate is reserved for finishing the rotation. The old CA certificate is non-renewable, and so are the
    /// certificates that it issued if its private key is lost. If the old CA is not valid yet, no client can be using
    /// it, so the overlap ends immediately.
    /// </summary>
    static DateTime Deadline(ClusterView view, CertificateAuthority ca)
    {
        var old = ca.Current;
        if (view.ObservedAt < old.NotBefore)
            return ca.Next!.IssuedAt;
        return view
            .Secrets.Select(CertificateSecret.Leaf)
            .OfType<Certificate>()
            .Where(leaf => old.KeyPem is null && leaf.IssuerKeyId == old.KeyId)
            .Append(old)
            .Min(last => LastUse(last.NotBefore, last.NotAfter));
    }
}
