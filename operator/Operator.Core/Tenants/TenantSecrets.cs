using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using static Operator.Api.TenantSecretSpec;
using static Operator.Core.Tls.CertificateSecret;

namespace Operator.Core.Tenants;

/// <summary>Maintains the Secrets with a tenant's credentials, in the format that its clients expect.</summary>
public static class TenantSecrets
{
    /// <summary>The label by which Cluster API finds the Secrets of a cluster.</summary>
    const string ClusterApiLabel = "cluster.x-k8s.io/cluster-name";

    const string TlsType = "kubernetes.io/tls",
        Opaque = "Opaque",
        PasswordEntry = "password";

    /// <summary>The Secrets of a format, and the keys of their entries.</summary>
    /// <param name="IdentityEntry">The key of the certificate or user name.</param>
    /// <param name="CredentialEntry">The key of the private key or password.</param>
    /// <param name="CASecret">The Secret that contains the CA, if it is separate.</param>
    sealed record Layout(
        string Secret,
        string Type,
        string IdentityEntry,
        string CredentialEntry,
        string CAEntry,
        string? CASecret = null
    );

    static Layout LayoutOf(TenantSecretSpec spec) =>
        spec.Format switch
        {
            EtcdClient => new Layout(spec.Name, Opaque, "etcd-client.crt", "etcd-client.key", "etcd-client-ca.crt"),
            Password => new Layout(spec.Name, Opaque, "username", PasswordEntry, CAEntry),
            ClusterApi => new Layout(
                Secret: $"{spec.Name}-apiserver-etcd-client",
                Type: TlsType,
                IdentityEntry: CertificateEntry,
                CredentialEntry: KeyEntry,
                CAEntry: CertificateEntry,
                CASecret: $"{spec.Name}-etcd"
            ),
            _ => new Layout(spec.Name, TlsType, CertificateEntry, KeyEntry, CAEntry),
        };

    /// <summary>Returns the names of the Secrets in the StoreTenant's namespace.</summary>
    public static IReadOnlyList<string> NamesOf(TenantSecretSpec spec) =>
        LayoutOf(spec) is var layout && layout.CASecret is { } separate ? [layout.Secret, separate] : [layout.Secret];

    /// <summary>Returns the name of the Secret that contains the certificate or the password.</summary>
    internal static string CredentialsName(TenantSecretSpec spec) => LayoutOf(spec).Secret;

    /// <summary>Returns the next change to the Secrets, or <c>null</c> if they are up to date.</summary>
    internal static TenantStep? Reconcile(TenantView view, CertificateAuthority ca)
    {
        var layout = LayoutOf(view.Tenant.Spec.Secret);
        // The type of a Secret is immutable. It differs if an earlier StoreTenant used another format.
        bool HasWrongType(V1Secret secret) => secret.Type != (secret.Name() == layout.Secret ? layout.Type : Opaque);
        if (view.Secrets.FirstOrDefault(HasWrongType) is { } old)
            return new TenantStep.Delete(old);
        if (layout.CASecret is { } name)
        {
            var trust = Build(view, name, Opaque, new() { [layout.CAEntry] = ca.Bundle });
            if (TenantObjects.Ensure(trust, view.Secret(name)) is { } write)
                return write;
        }

        var live = view.Secret(layout.Secret);
        V1Secret Credentials(string identity, string credential)
        {
            var entries = new Dictionary<string, string?>
            {
                [layout.IdentityEntry] = identity,
                [layout.CredentialEntry] = credential,
            };
            if (layout.CASecret is null)
                entries[layout.CAEntry] = ca.Bundle;
            return Build(view, layout.Secret, layout.Type, entries);
        }

        if (view.UsesPassword)
            return PasswordOf(view) is { } password
                ? TenantObjects.Ensure(Credentials(view.User, password), live)
                : new TenantStep.CreatePassword(created => Credentials(view.User, created));
        var leaf = CertificateOf(view);
        return TenantCA.Issue(view, ca, leaf, view.User, [], issued => Credentials(issued.Pem, issued.KeyPem))
            ?? TenantObjects.Ensure(Credentials(leaf!.Pem, leaf.KeyPem!), live);
    }

    /// <summary>Returns the client certificate in the Secret, or <c>null</c> if there is none.</summary>
    internal static Certificate? CertificateOf(TenantView view)
    {
        var layout = LayoutOf(view.Tenant.Spec.Secret);
        return Certificate.Read(view.Secret(layout.Secret), layout.IdentityEntry, layout.CredentialEntry);
    }

    /// <summary>Returns the password in the Secret, or <c>null</c> if there is none.</summary>
    internal static string? PasswordOf(TenantView view) =>
        view.UsesPassword ? OwnedSecret.Text(view.Secret(view.Tenant.Spec.Secret.Name), PasswordEntry) : null;

    /// <summary>
    /// Returns a value that changes whenever the store may have a different password from the Secret. That is the case
    /// if the Secret was written, or if the cluster was restored and thereby got a new ID.
    /// </summary>
    internal static string? PasswordVersion(TenantView view) =>
        view.UsesPassword
            ? $"{view.Secret(view.Tenant.Spec.Secret.Name)?.ResourceVersion()}@{view.Cluster!.Status?.ClusterId}"
            : null;

    static V1Secret Build(TenantView view, string name, string type, Dictionary<string, string?> entries)
    {
        var metadata = TenantObjects.Metadata(view, name, view.Secret(name));
        if (view.Tenant.Spec.Secret is { Format: ClusterApi } spec)
            metadata.Labels[ClusterApiLabel] = spec.Name;
        return TenantObjects.Secret(metadata, type, entries);
    }
}
