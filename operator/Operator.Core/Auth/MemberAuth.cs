using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Auth;

/// <summary>With spec.auth, the store itself rejects clients until authentication is on, however they reach it. Until
/// then it serves only the operator, which presents the setup password from its own Secret.</summary>
public static class MemberAuth
{
    public const string Flag = "--require-auth";

    internal static void AddTo(PodBuilder pod)
    {
        if (!pod.Cluster.Spec.WantsAuth)
            return;
        pod.Store.Args.Add(Flag);
        // Not optional: a member that started without it could never have authentication enabled.
        var secret = new V1SecretKeySelector
        {
            Name = SystemUser.Operator.SecretOf(pod.Cluster.Metadata.Name),
            Key = SystemUser.SetupKey,
        };
        var password = new V1EnvVar
        {
            Name = "STORE_AUTH_SETUP_PASSWORD",
            ValueFrom = new() { SecretKeyRef = secret },
        };
        pod.Store.Env = [.. pod.Store.Env ?? [], password];
    }

    /// <summary>Null while the operator's Secret does not exist.</summary>
    public static string? SetupPassword(ClusterView view) =>
        view.Secret(SystemUser.Operator.SecretOf(view.Name)) is { } secret
            ? OwnedSecret.Text(secret, SystemUser.SetupKey)
            : null;

    internal static bool IsRequired(V1PodSpec? pod) =>
        pod?.Containers?.Any(container => container.Name == "store" && container.Args?.Contains(Flag) == true) == true;

    /// <summary>The user that the certificate in the client Secret names; null if the operator issues none.</summary>
    public static string? ClientUser(StoreCluster cluster) =>
        cluster.Spec.Issuer(TlsSide.Client).Provided is null ? CertificateNames.ClientUser(cluster) : null;
}
