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

    /// <summary>The names and keys of a format.</summary>
    /// <param name="Identity">The key of the certificate or user name.</param>
    /// <param name="Proof">The key of the private key or password.</param>
    /// <param name="CASecret">The Secret that contains the CA, if it is separate.</param>
    sealed record Layout(string Secret, string Type, string Identity, string Proof, string CA, string? CASecret = null);

    static Layout LayoutOf(TenantSecretSpec spec) =>
        spec.Format switch
        {
            EtcdClient => new(spec.Name, Opaque, "etcd-client.crt", "etcd-client.key", "etcd-client-ca.crt"),
            Password => new(spec.Name, Opaque, "username", PasswordEntry, CAEntry),
            ClusterApi => new(
                $"{spec.Name}-apiserver-etcd-client",
                TlsType,
                CertificateEntry,
                KeyEntry,
                CertificateEntry,
                $"{spec.Name}-etcd"
            ),
            _ => new(spec.Name, TlsType, CertificateEntry, KeyEntry, CAEntry),
        };

    /// <summary>Returns the names of the Secrets in the StoreTenant's namespace.</summary>
    public static IReadOnlyList<string> NamesOf(TenantSecretSpec spec) =>
        LayoutOf(spec) is var layout && layout.CASecret is { } separate ? [layout.Secret, separate] : [layout.Secret];

    /// <summary>Returns the next change to the Secrets, or <c>null</c> if they are up to date.</summary>
    internal static TenantStep? Reconcile(TenantView view, CertificateAuthority ca)
    {
        var layout = LayoutOf(view.Tenant.Spec.Secret);
        // The type of a Secret is immutable. It differs if an earlier StoreTenant used another format.
        if (
            view.Secrets.FirstOrDefault(one => one.Type != (one.Name() == layout.Secret ? layout.Type : Opaque)) is
            { } old
        )
            return new TenantStep.Delete(old);
        if (layout.CASecret is { } name)
        {
            var trust = Build(view, name, Opaque, new() { [layout.CA] = ca.Bundle });
            if (TenantObjects.Ensure(trust, view.Secret(name)) is { } write)
                return write;
        }

        var live = view.Secret(layout.Secret);
        V1Secret Credentials(string identity, string proof)
        {
            var entries = new Dictionary<string, string?> { [layout.Identity] = identity, [layout.Proof] = proof };
            if (layout.CASecret is null)
                entries[layout.CA] = ca.Bundle;
            return Build(view, layout.Secret, layout.Type, entries);
        }

        if (view.UsesPassword)
            return PasswordOf(view) is { } password
                ? TenantObjects.Ensure(Credentials(view.User, password), live)
                : new TenantStep.CreatePassword(created => Credentials(view.User, created));
        var leaf = Certificate.Read(live, layout.Identity, layout.Proof);
        return TenantCA.Issue(view, ca, leaf, view.User, [], issued => Credentials(issued.Pem, issued.KeyPem))
            ?? TenantObjects.Ensure(Credentials(leaf!.Pem, leaf.KeyPem!), live);
    }

    /// <summary>Returns the password in the Secret, or <c>null</c> if there is none.</summary>
    internal static string? PasswordOf(TenantView view) =>
        view.UsesPassword ? OwnedSecret.Text(view.Secret(view.Tenant.Spec.Secret.Name), PasswordEntry) : null;

    /// <summary>
    /// Returns a value that changes whenever the store may have another password than the Secret. That is the case if
    /// the Secret was written, or if the cluster was restored and thereby got a new ID.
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
