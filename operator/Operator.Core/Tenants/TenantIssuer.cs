using System.Text.Json;
using k8s.Models;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>
/// Converts a tenant's CA to and from the copy that is stored with the tenant. That copy reaches every place that the
/// data reaches, so the clients' credentials survive a move, a promotion and the loss of the Secret.
/// </summary>
static class TenantIssuer
{
    public static string Write(CertificateAuthority ca) => JsonSerializer.Serialize(ca.Entries());

    /// <summary>Returns the CA, or <c>null</c> if the text does not contain one with its private key.</summary>
    public static CertificateAuthority? Read(string text)
    {
        try
        {
            var entries = JsonSerializer.Deserialize<Dictionary<string, string?>>(text) ?? [];
            var secret = TenantObjects.Secret(new V1ObjectMeta(), "Opaque", entries);
            return CertificateAuthority.Read(secret) is { Current.KeyPem: not null } ca ? ca : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
