using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Operator.Controller.Members;

/// <summary>
/// The endpoint of a member. The operator connects to the pod IP, because DNS records are updated with a delay. It
/// still verifies the certificate against the member's host name.
/// </summary>
/// <param name="Tls">The TLS credentials, or <c>null</c> for plaintext.</param>
sealed record MemberEndpoint(string Ip, int Port, string Host, MemberTrust? Tls)
{
    /// <summary>
    /// The setup password (see <see cref="Core.MemberAuth"/>). It is not public, so that ToString omits it.
    /// </summary>
    internal string? SetupPassword { get; init; }

    /// <summary>
    /// The maximum size of a response, in bytes. Responses about a seven-member cluster take a few KiB.
    /// </summary>
    public int MaxResponseBytes { get; init; } = 256 << 10;

    public string Url =>
        Tls is not null ? $"https://{Host}:{Port}"
        : Ip.Contains(':', StringComparison.Ordinal) ? $"http://[{Ip}]:{Port}"
        : $"http://{Ip}:{Port}";
}

/// <summary>
/// The operator's client certificate and the CAs that it trusts. Instances are equal if they were created from the same
/// PEM data.
/// </summary>
sealed class MemberTrust : IEquatable<MemberTrust>, IDisposable
{
    readonly string sourceFingerprint;
    readonly X509Certificate2Collection trusted;
    readonly SslStreamCertificateContext presented;

    MemberTrust(string certificate, string key, string caBundle)
    {
        sourceFingerprint = Fingerprint(certificate, key, caBundle);
        ClientCertificatePem = certificate;
        ClientKeyPem = key;
        TrustedPem = caBundle;
        trusted = PemFile.FromText("the CA bundle", caBundle).Certificates();
        presented = PemFile.FromText("the certificate", certificate).WithKey(PemFile.FromText("the key", key));
    }

    /// <summary>
    /// Parses the PEM data. Returns <c>null</c> if any of it is invalid, in which case the planner reports or recreates
    /// the Secret.
    /// </summary>
    public static MemberTrust? FromPem(string certificate, string key, string caBundle)
    {
        try
        {
            return new MemberTrust(certificate, key, caBundle);
        }
        catch (PemException)
        {
            return null;
        }
    }

    public string ClientCertificatePem { get; }

    public string ClientKeyPem { get; }

    public string TrustedPem { get; }

    public X509Certificate2 ClientCertificate => presented.TargetCertificate;

    /// <param name="shown">Called with the serial number of the member's certificate, if it is trusted.</param>
    public SslClientAuthenticationOptions SslOptions(Action<string>? shown) =>
        TlsClient.Options(
            presented,
            () => trusted,
            server =>
            {
                if (!server.MatchesHost)
                    throw new AuthenticationException($"its certificate is not valid for {server.Host}");
                if (!server.IsValid)
                    throw new AuthenticationException($"its certificate from {server.Issuer}: {server.Chain.Reason}");
                shown?.Invoke(server.Certificate.SerialNumber.ToLowerInvariant());
                return true;
            }
        );

    public static string Fingerprint(string certificate, string key, string caBundle) =>
        Core.Model.Fingerprint.Of($"{certificate}\n{key}\n{caBundle}");

    public bool HasFingerprint(string fingerprint) => sourceFingerprint == fingerprint;

    public bool Equals(MemberTrust? other) => other is not null && sourceFingerprint == other.sourceFingerprint;

    public override bool Equals(object? obj) => Equals(obj as MemberTrust);

    public override int GetHashCode() => sourceFingerprint.GetHashCode(StringComparison.Ordinal);

    public void Dispose()
    {
        ClientCertificate.Dispose();
        foreach (var certificate in trusted.Concat(presented.IntermediateCertificates))
            certificate.Dispose();
    }
}
