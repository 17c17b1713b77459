using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel(
    "!has(self.rotateCABefore) || !has(self.client.issuer) || has(self.client.issuer.selfSigned)"
        + " || !has(self.peer.issuer) || has(self.peer.issuer.selfSigned)",
    "tls.rotateCABefore applies only to selfSigned issuers: remove it, and rotate the CA at your issuer"
)]
public sealed record TlsSpec
{
    [Doc("TLS between clients and members.")]
    [Default("{}", Stored = true)]
    public ClientTlsSpec Client { get; init; } = new();

    [Doc("TLS between members, which is always mutual.")]
    [Default("{}", Stored = true)]
    public PeerTlsSpec Peer { get; init; } = new();

    [JsonPropertyName("extraSANs")]
    [Doc(
        "Additional DNS names and IP addresses for the server certificates, such as store.example.com for a load"
            + " balancer. Changing them restarts no member. Ignored for provided certificates."
    )]
    [ListSet]
    [Pattern(
        "^(([*][.])?[a-z0-9]([-a-z0-9_.]*[a-z0-9])?|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)$",
        "store.example.com",
        MaxLength = 253
    )]
    public IReadOnlyList<string>? ExtraSans { get; init; }

    [Doc(
        "A time, such as 2026-11-27T08:00:00Z. Self-signed CAs that were created before it are rotated, together"
            + " with their certificates."
    )]
    [Pattern(Patterns.Moment, "2026-11-27T20:34:00Z", MaxLength = 33)]
    [Timestamp]
    public string? RotateCABefore { get; init; }

    /// <summary>180 days: longer than the interval between two minor Kubernetes releases, each of which restarts most
    /// clients.</summary>
    const int DefaultCAOverlapSeconds = 15_552_000;

    [JsonPropertyName("caOverlapSeconds")]
    [Doc(
        "How long clients that know only the old self-signed client CA keep working after its rotation starts. The"
            + " overlap ends earlier if you confirm the rotation, or if the old CA is about to expire."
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
    "the kind of tls.client.issuer can change only from selfSigned, and only while the mode is Plaintext"
)]
public sealed record ClientTlsSpec
{
    public const string Mutual = "Mutual",
        Server = "Server",
        Permissive = "Permissive",
        Plaintext = "Plaintext";

    [Doc(
        "Mutual requires a certificate from every client. Server encrypts, but requests no client certificate."
            + " Plaintext does neither. Permissive serves both Server and Plaintext clients on the same port; use it"
            + " to turn TLS on or off without downtime. A change causes a rolling update."
    )]
    [Default(Mutual, Stored = true)]
    [OneOf(Mutual, Server, Permissive, Plaintext)]
    public string Mode { get; init; } = Mutual;

    [Doc("Where the certificates come from. Its kind can change only from selfSigned, while the mode is Plaintext.")]
    [Default(IssuerSpec.Default)]
    public IssuerSpec Issuer { get; init; } = new() { SelfSigned = new() };
}

[Cel(
    IssuerSpec.SameKind,
    "the kind of tls.peer.issuer is immutable: create another StoreCluster, and migrate the data to it"
)]
public sealed record PeerTlsSpec
{
    [Doc("Where the certificates come from. Its kind is immutable.")]
    [Default(IssuerSpec.Default)]
    public IssuerSpec Issuer { get; init; } = new() { SelfSigned = new() };
}

[Cel(
    "(has(self.selfSigned) ? 1 : 0) + (has(self.provided) ? 1 : 0) + (has(self.certManager) ? 1 : 0) == 1",
    "an issuer needs exactly one of selfSigned, provided and certManager"
)]
[Atomic]
public sealed record IssuerSpec
{
    public const string Default = """{"selfSigned":{}}""";

    /// <summary>A CEL transition rule for the object that contains the issuer.</summary>
    public const string SameKind =
        "((has(self.issuer) && has(self.issuer.provided)) == (has(oldSelf.issuer) && has(oldSelf.issuer.provided))"
        + " && (has(self.issuer) && has(self.issuer.certManager))"
        + " == (has(oldSelf.issuer) && has(oldSelf.issuer.certManager)))";

    [Doc("The operator creates a CA for this cluster and issues the certificates.")]
    public SelfSignedSpec? SelfSigned { get; init; }

    [Doc(
        "Secrets that somebody else keeps, in the same namespace. The operator reads them and writes none;"
            + " what is put into them reaches members without a restart."
    )]
    public ProvidedCertificatesSpec? Provided { get; init; }

    [Doc(
        "cert-manager signs: the operator makes a Certificate for each member, for itself and for"
            + " applications, and cert-manager keeps their Secrets. The issuer is responsible for rotating its CA."
    )]
    public CertManagerSpec? CertManager { get; init; }

    /// <summary>Whether the operator itself makes keys and signs.</summary>
    [JsonIgnore]
    public bool IsSelfSigned => Provided is null && CertManager is null;
}

public sealed record CertManagerSpec
{
    [Doc("The issuer that signs.")]
    public required CertManagerIssuer IssuerRef { get; init; }

    [Doc("Life of a certificate; it is renewed after two thirds of it.")]
    [Default(SelfSignedSpec.DefaultValidityHours)]
    [Range(1, Limits.MaxHours)]
    public int ValidityHours { get; init; } = SelfSignedSpec.DefaultValidityHours;
}

public sealed record CertManagerIssuer
{
    [Doc("Its name.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Issuer, in the same namespace, or ClusterIssuer; or a kind of the group's.")]
    [Default("Issuer")]
    [Pattern("^[A-Za-z]+$", "ClusterIssuer", MaxLength = 63)]
    public string Kind { get; init; } = "Issuer";

    [Doc("Its API group.")]
    [Default("cert-manager.io")]
    [Pattern(Patterns.ObjectName, "cert-manager.io", MaxLength = 253)]
    public string Group { get; init; } = "cert-manager.io";
}

public sealed record ProvidedCertificatesSpec
{
    [JsonPropertyName("memberSecretRef")]
    [Doc(
        "Secret with tls.crt, tls.key and ca.crt: what every member shows, and whom it trusts. The certificate"
            + " has to be for each member's name, such as *.NAME-peers.NAMESPACE.svc, and good for servers and"
            + " clients."
    )]
    public required LocalReference Member { get; init; }

    [JsonPropertyName("operatorSecretRef")]
    [Doc(
        "Secret with tls.crt, tls.key and ca.crt: what the operator shows to members, on the client side. The"
            + " members' own when absent."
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

    [Doc("Lifetime of a certificate. It is renewed after two thirds of it, without a restart.")]
    [Default(DefaultValidityHours)]
    [Range(1, Limits.MaxHours)]
    public int ValidityHours { get; init; } = DefaultValidityHours;

    [JsonPropertyName("caValidityHours")]
    [Doc("Lifetime of the CA. Its rotation starts after two thirds of it, and restarts no member.")]
    [Default(DefaultCAValidityHours)]
    [Range(1, Limits.MaxHours)]
    public int CAValidityHours { get; init; } = DefaultCAValidityHours;
}
