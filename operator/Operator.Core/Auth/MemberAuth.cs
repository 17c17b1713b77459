using k8s.Models;

namespace Operator.Core;

/// <summary>With spec.auth, the store itself rejects clients until authentication is on, however they reach it. Until
/// then it serves only the operator, which presents the setup password from its own Secret.</summary>
public static class MemberAuth
{
    public const string Flag = "--require-auth";

    internal static IEnumerable<string> Arguments(StoreClusterSpec spec) => spec.WantsAuth ? [Flag] : [];

    /// <summary>Not optional: a member that started without it could never have authentication enabled.</summary>
    internal static IEnumerable<V1EnvVar> Variables(StoreCluster cluster)
    {
        var secret = new V1SecretKeySelector
        {
            Name = SystemUser.Operator.SecretOf(cluster.Metadata.Name),
            Key = SystemUser.SetupKey,
        };
        if (cluster.Spec.WantsAuth)
            yield return new V1EnvVar
            {
                Name = "STORE_AUTH_SETUP_PASSWORD",
                ValueFrom = new() { SecretKeyRef = secret },
            };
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
