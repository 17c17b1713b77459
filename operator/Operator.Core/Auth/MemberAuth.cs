using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Auth;

/// <summary>
/// Configures members for spec.auth. Until authentication is enabled, the store rejects all clients, regardless of how
/// they connect. The only exception is the operator, which presents the setup password from its own Secret.
/// Afterward, members accept the setup password for root, so the operator can manage data whose passwords it lacks.
/// </summary>
public static class MemberAuth
{
    public const string Flag = "--require-auth";

    internal const string PasswordVariable = "STORE_AUTH_SETUP_PASSWORD";

    internal static void AddTo(PodBuilder pod)
    {
        if (!pod.Cluster.Spec.IsAuthRequested)
            return;
        pod.Store.Args.Add(Flag);
        // The Secret reference is required, because authentication could never be enabled on a member that started
        // without the setup password.
        var secret = new V1SecretKeySelector
        {
            Name = SystemUser.Operator.SecretOf(pod.Cluster.Metadata.Name),
            Key = SystemUser.SetupKey,
        };
        var password = new V1EnvVar
        {
            Name = PasswordVariable,
            ValueFrom = new() { SecretKeyRef = secret },
        };
        pod.Store.Env = [.. pod.Store.Env ?? [], password];
    }

    /// <summary>Returns the setup password, or <c>null</c> if the operator's Secret does not exist.</summary>
    public static string? SetupPassword(ClusterView view) =>
        view.Secret(SystemUser.Operator.SecretOf(view.Name)) is { } secret
            ? OwnedSecret.Text(secret, SystemUser.SetupKey)
            : null;

    internal static bool IsRequired(V1PodSpec? pod) =>
        pod?.Containers?.Any(container => container.Name == "store" && container.Args?.Contains(Flag) == true) == true;

    /// <summary>
    /// Returns the user name in the certificate of the client Secret, or <c>null</c> if the operator issues no such
    /// certificate.
    /// </summary>
    public static string? ClientUser(StoreCluster cluster) =>
        cluster.Spec.Issuer(TlsSide.Client).Provided is null ? CertificateNames.ClientUser(cluster) : null;
}
