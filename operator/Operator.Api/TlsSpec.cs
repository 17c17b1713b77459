using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel(
    "!has(self.rotateCABefore) || !has(self.client.issuer) || has(self.client.issuer.selfSigned)"
        + " || !has(self.peer.issuer) || has(self.peer.issuer.selfSigned)",
    "tls.rotateCABefore applies only to selfSigned issuers; remove it, and rotate the CA through your issuer"
)]
public sealed record TlsSpec
{
    [Doc("TLS between clients and members.")]
    [Default("{}", Stored = true)]
    public ClientTlsSpec Client { get; init; } = new();

    [Doc("TLS between members, which always use mTLS.")]
    [Default("{}", Stored = true)]
    public PeerTlsSpec Peer { get; init; } = new();

    [JsonPropertyName("extraSANs")]
    [Doc(
        "Additional DNS names and IP addresses for the server certificates, such as store.example.com for a load"
            + " balancer. Changing them does not restart the members. Ignored for provided certificates."
    )]
    [ListSet]
    [Pattern(
        "^(([*][.])?[a-z0-9]([-a-z0-9_.]*[a-z0-9])?|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$",
        "store.example.com",
        MaxLength = 253
    )]
    public IReadOnlyList<string>? ExtraSans { get; init; }

    [Doc(
        "Rotates self-signed CAs that were created before this time, such as 2026-11-27T08:00:00Z, and reissues their"
            + " certificates."
    )]
    [Pattern(Patterns.Timestamp, "2026-11-27T20:34:00Z", MaxLength = 35)]
    [Timestamp]
    public string? RotateCABefore { get; init; }

    [JsonPropertyName("distrustedCAs")]
    [Doc(
        "Key IDs of compromised CAs, from status.tls.trustedCAs. They are removed from the trust bundles at once,"
            + " without an overlap, so connections that depend on them fail. A self-signed CA is replaced."
    )]
    [ListSet]
    [Pattern("^[0-9a-f]{40}$", "0123456789abcdef0123456789abcdef01234567", MaxLength = 40)]
    public IReadOnlyList<string>? DistrustedCAs { get; init; }

    /// <summary>
    /// The default period (180 days) during which both the old and the new CA are trusted. It is longer than the
    /// interval between minor Kubernetes releases, because most clients restart during each Kubernetes upgrade.
    /// </summary>
    const int DefaultCAOverlapSeconds = 15_552_000;

    [JsonPropertyName("caOverlapSeconds")]
    [Doc(
        "Number of seconds for which the old and new CAs overlap, counted from the start of a client CA rotation."
            + " During the overlap, clients that trust only the old CA keep working. The overlap ends earlier if you"
            + " confirm the rotation, or if the old CA or its certificates are about to expire. A cluster with"
            + " replication.sites ignores this limit, because the other sites depend on the old CA."
    )]
    [Default(DefaultCAOverlapSeconds)]
    [Range(0, Limits.MaxSeconds)]
    public int CAOverlapSeconds { get; init; } = DefaultCAOverlapSeconds;
}

[Cel(
    "self.mode == 'Permissive' || oldSelf.mode == 'Permissive'"
        + " || (self.mode == 'Plaintext') == (oldSelf.mode == 'Plaintext')",
    "this change of tls.client.mode would disconnect all clients: set it to Permissive first, which serves plaintext"
        + " and TLS, then switch the clients, then set the final mode"
)]
[Cel(
    IssuerSpec.SameKind
        + " || (oldSelf.mode == 'Plaintext' && (!has(oldSelf.issuer) || has(oldSelf.issuer.selfSigned)))",
    "the kind of tls.client.issuer can be changed only if it is currently selfSigned and tls.client.mode is Plaintext"
)]
public sealed record ClientTlsSpec
{
    public const string Mutual = "Mutual",
        Server = "Server",
        Permissive = "Permissive",
        Plaintext = "Plaintext";

    [Doc(
        "The TLS mode for client connections. Mutual requires a certificate from every client. Server encrypts traffic"
            + " but does not request a client certificate. Plaintext disables TLS. Permissive serves both Server and"
            + " Plaintext clients on the same port; use it to turn TLS on or off without downtime. Changing the mode"
            + " triggers a rolling update."
    )]
    [Default(Mutual, Stored = true)]
    [OneOf(Mutual, Server, Permissive, Plaintext)]
    public string Mode { get; init; } = Mutual;

    [Doc(
        "The issuer of the client-facing certificates. Its kind can be changed only if it is currently selfSigned and"
            + " the mode is Plaintext."
    )]
    [Default(IssuerSpec.Default)]
    public IssuerSpec Issuer { get; init; } = new() { SelfSigned = new() };

    [Doc(
        "Additional CAs for client connections. Members accept every client certificate that they sign, and they are"
            + " added to ca.crt in the client Secret. Changes take effect without a restart."
    )]
    public TrustBundleSpec? TrustBundle { get; init; }
}

[Cel(
    IssuerSpec.SameKind,
    "the kind of tls.peer.issuer is immutable; create another StoreCluster and migrate the data to it"
)]
[Cel(
    "!has(self.trustBundle) || (has(self.issuer) && !has(self.issuer.selfSigned))",
    "tls.peer.trustBundle requires a provided or certManager issuer, because any certificate from its CAs could"
        + " otherwise act as a member"
)]
public sealed record PeerTlsSpec
{
    [Doc("The issuer of the peer certificates. Its kind is immutable.")]
    [Default(IssuerSpec.Default)]
    public IssuerSpec Issuer { get; init; } = new() { SelfSigned = new() };

    [Doc("Additional CAs for peer connections, for an issuer whose Secrets have no ca.crt.")]
    public TrustBundleSpec? TrustBundle { get; init; }
}

[Cel(
    "has(self.configMapRef) != has(self.secretRef)",
    "a trust bundle must set exactly one of 'configMapRef' and 'secretRef'"
)]
[Atomic]
public sealed record TrustBundleSpec
{
    [JsonPropertyName("configMapRef")]
    [Doc("The ConfigMap that contains the CAs, such as the target of a trust-manager Bundle.")]
    public TrustBundleReference? ConfigMap { get; init; }

    [JsonPropertyName("secretRef")]
    [Doc("The Secret that contains the CAs.")]
    public TrustBundleReference? Secret { get; init; }
}

public sealed record TrustBundleReference
{
    [Doc("Name of the object in the same namespace.")]
    [Pattern(Patterns.ObjectName, "company-cas", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key that contains the PEM-encoded CA certificates.")]
    [Default("ca.crt")]
    [Pattern(Patterns.DataKey, "ca.crt", MaxLength = 253)]
    public string Key { get; init; } = "ca.crt";
}

[Cel(
    "(has(self.selfSigned) ? 1 : 0) + (has(self.provided) ? 1 : 0) + (has(self.certManager) ? 1 : 0) == 1",
    "an issuer must set exactly one of 'selfSigned', 'provided' and 'certManager'"
)]
[Atomic]
public sealed record IssuerSpec
{
    public const string Default = """{"selfSigned":{}}""";

    /// <summary>
    /// A CEL transition rule that checks that the kind of issuer has not changed. It applies to the object that
    /// contains the issuer field.
    /// </summary>
    public const string SameKind =
        "((has(self.issuer) && has(self.issuer.provided)) == (has(oldSelf.issuer) && has(oldSelf.issuer.provided))"
        + " && (has(self.issuer) && has(self.issuer.certManager))"
        + " == (has(oldSelf.issuer) && has(oldSelf.issuer.certManager)))";

    [Doc("The operator creates a CA for this cluster and issues the certificates.")]
    public SelfSignedSpec? SelfSigned { get; init; }

    [Doc(
        "Uses certificates from externally managed Secrets in the same namespace. The operator validates these"
            + " Secrets and copies them for the members, which load updated certificates without a restart."
    )]
    public ProvidedCertificatesSpec? Provided { get; init; }

    [Doc(
        "Uses cert-manager to issue certificates. The operator creates a Certificate for each member, for itself and"
            + " for applications, and copies the issued certificates to their Secrets. If the issuer's CA changes, the"
            + " old and the new CA overlap."
    )]
    public CertManagerSpec? CertManager { get; init; }

    /// <summary>Whether the operator generates the keys and signs the certificates.</summary>
    [JsonIgnore]
    public bool IsSelfSigned => Provided is null && CertManager is null;
}

public sealed record CertManagerSpec
{
    [Doc("The cert-manager issuer that signs the certificates.")]
    public required CertManagerIssuer IssuerRef { get; init; }

    [Doc("Lifetime of a certificate, in hours. It is renewed after two thirds of its lifetime.")]
    [Default(SelfSignedSpec.DefaultValidityHours)]
    [Range(1, Limits.MaxHours)]
    public int ValidityHours { get; init; } = SelfSignedSpec.DefaultValidityHours;
}

public sealed record CertManagerIssuer
{
    [Doc("Name of the issuer.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Kind of the issuer: Issuer (in the same namespace), ClusterIssuer, or a kind that the API group defines.")]
    [Default("Issuer")]
    [Pattern("^[A-Za-z]+$", "ClusterIssuer", MaxLength = 63)]
    public string Kind { get; init; } = "Issuer";

    [Doc("API group of the issuer.")]
    [Default("cert-manager.io")]
    [Pattern(Patterns.ObjectName, "cert-manager.io", MaxLength = 253)]
    public string Group { get; init; } = "cert-manager.io";
}

public sealed record ProvidedCertificatesSpec
{
    [JsonPropertyName("memberSecretRef")]
    [Doc(
        "The Secret with tls.crt, tls.key and ca.crt that every member presents and trusts. The certificate must cover"
            + " each member's DNS name, such as *.NAME-peers.NAMESPACE.svc, and allow both server and client"
            + " authentication."
    )]
    public required LocalReference Member { get; init; }

    [JsonPropertyName("operatorSecretRef")]
    [Doc(
        "The Secret with tls.crt, tls.key and ca.crt that the operator presents to members on the client port. If"
            + " omitted, the members' Secret is used."
    )]
    public LocalReference? Operator { get; init; }
}

[Cel(
    "(has(self.caValidityHours) ? self.caValidityHours : 43800)"
        + " >= 3 * (has(self.validityHours) ? self.validityHours : 2160)",
    "selfSigned.caValidityHours must be at least three times validityHours, because a CA is rotated after two thirds"
        + " of its lifetime"
)]
public sealed record SelfSignedSpec
{
    public const int DefaultValidityHours = 2160,
        DefaultCAValidityHours = 43800;

    [Doc("Lifetime of a certificate, in hours. It is renewed without a restart after two thirds of its lifetime.")]
    [Default(DefaultValidityHours)]
    [Range(1, Limits.MaxHours)]
    public int ValidityHours { get; init; } = DefaultValidityHours;

    [JsonPropertyName("caValidityHours")]
    [Doc(
        "Lifetime of the CA, in hours. The CA is rotated after two thirds of its lifetime, without restarting the"
            + " members."
    )]
    [Default(DefaultCAValidityHours)]
    [Range(1, Limits.MaxHours)]
    public int CAValidityHours { get; init; } = DefaultCAValidityHours;
}
