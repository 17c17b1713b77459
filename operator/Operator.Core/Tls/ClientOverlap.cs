using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>The phase of a client CA rotation in which clients can use either CA.</summary>
/// <remarks>etcd's Go client reads its CA file only at startup, and the operator cannot see which clients have been
/// restarted. Members therefore keep their certificates from the old CA until a user confirms, or until the overlap
/// ends. The applications' Secret already contains everything that a client needs afterwards.</remarks>
static class ClientOverlap
{
    /// <summary>How long kubelets may take to update the applications' Secret in running pods.</summary>
    static readonly TimeSpan Delivery = TimeSpan.FromMinutes(2);

    public static bool IsOver(ClusterView view, RotationStatus rotation, CertificateAuthority authority)
    {
        var applications = view.Secret(SecretNames.Applications(view.Name));
        var isDelivered =
            applications is null || !(view.ObservedAt - CertificateSecret.ChangedAt(applications) < Delivery);
        return view.ObservedAt >= (isDelivered ? End(view, authority) : Deadline(view, authority))
            || view.Cluster.GetAnnotation(Annotations.ConfirmCARotation) == rotation.Replaces
            || ClientModes.Running(view).Append(view.Spec.Tls.Client.Mode).All(mode => mode == ClientTlsSpec.Plaintext);
    }

    public static DateTime End(ClusterView view, CertificateAuthority authority) =>
        new[] { authority.Next!.MadeAt.AddSeconds(view.Spec.Tls.CAOverlapSeconds), Deadline(view, authority) }.Min();

    public static string Instructions(ClusterView view, RotationStatus rotation) =>
        "the client CA is being rotated, and clients that know only the old CA stop working at"
        + $" {rotation.OverlapEndsAt:u}. Restart all clients with the current Secret"
        + $" {SecretNames.Applications(view.Name)}, then run kubectl annotate storecluster {view.Name}"
        + $" -n {view.Namespace} --overwrite {Annotations.ConfirmCARotation}={rotation.Replaces}";

    /// <summary>Leaves a twelfth of the lifetime of whatever cannot be renewed to finish the rotation: the old CA, and
    /// its certificates too if its key is lost. A CA that is not valid yet has no clients to wait for.</summary>
    static DateTime Deadline(ClusterView view, CertificateAuthority authority)
    {
        var old = authority.Current;
        if (view.ObservedAt < old.NotBefore)
            return authority.Next!.MadeAt;
        return view
            .Secrets.Select(CertificateSecret.Leaf)
            .OfType<Certificate>()
            .Where(leaf => old.KeyPem is null && leaf.SignedBy == old.Key)
            .Append(old)
            .Min(last => last.NotAfter.AddSeconds(-Math.Floor((last.NotAfter - last.NotBefore).TotalSeconds / 12)));
    }
}
