using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;

namespace Store.Server.Tests;

/// <summary>The roles in which etcd accepts a certificate.</summary>
[Flags]
enum ValidAs
{
    None = 0,
    Client = 1,
    Server = 2,
    Both = Client | Server,
}

/// <summary>One change to a valid <see cref="CertificateSetup"/>, and etcd's verdict on the result.</summary>
sealed record CertificateVariation(string Name, ValidAs Verdict, Action<CertificateSetup> Apply)
{
    const string CannotBeSent = "cannot be sent";

    static readonly DerObjectIdentifier Private = new("1.3.6.1.4.1.32473.1");

    public bool NeedsIntermediate { get; init; }

    /// <summary>
    /// Whether a certificate may not identify its issuer correctly. The store cannot follow that for an Ed25519 CA.
    /// </summary>
    public bool ReplacesIssuer { get; init; }

    /// <summary>Part of the error with which the store may reject its own certificate.</summary>
    public string? Refusal { get; init; }

    public static IReadOnlyList<CertificateVariation> All { get; } =
    [.. Renewals(), .. Bundles(), .. Algorithms(), .. Issuers(), .. Names(), .. Extensions()];

    static CertificateVariation[] Renewals() =>
        [
            new("a root that was reissued with its key", ValidAs.Both, ReissueRoot) { ReplacesIssuer = true },
            new("a reissued intermediate that is sent", ValidAs.Both, SendReissuedIntermediate)
            {
                ReplacesIssuer = true,
                NeedsIntermediate = true,
                Refusal = CannotBeSent,
            },
            new("a reissued intermediate that is trusted", ValidAs.Both, TrustReissuedIntermediate)
            {
                ReplacesIssuer = true,
                NeedsIntermediate = true,
            },
            new("an expired root before its renewal", ValidAs.Both, RenewExpiredRoot) { ReplacesIssuer = true },
            new("a root that the previous root has cross-signed", ValidAs.Both, CrossSignRoot)
            {
                ReplacesIssuer = true,
                Refusal = CannotBeSent,
            },
            new("an expired leaf", ValidAs.None, setup => setup.Leaf.ValidDays = (-10, -1)),
            new("an expired CA", ValidAs.None, setup => setup.AnyCA().ValidDays = (-10, -1)),
            new("a CA that is not valid yet", ValidAs.None, setup => setup.AnyCA().ValidDays = (1, 10)),
        ];

    static CertificateVariation[] Bundles() =>
        [
            new("several roots with one subject", ValidAs.Both, setup => TrustAmongNamesakes(setup, setup.Root)),
            new("another root with the same subject", ValidAs.None, setup => TrustOnly(setup, Namesake(setup.Root))),
            new("only intermediates with one subject", ValidAs.Both, setup => TrustAmongNamesakes(setup, setup.Signer))
            {
                NeedsIntermediate = true,
            },
            new("intermediates in the bundle instead of the chain", ValidAs.Both, MoveIntermediatesToBundle),
            new("only the leaf in the bundle", ValidAs.Both, setup => TrustOnly(setup, setup.Leaf)),
            new("a self-signed leaf in the bundle", ValidAs.Both, TrustSelfSignedLeaf),
            new("a self-signed leaf", ValidAs.None, setup => setup.Leaf.Issuer = null),
            new("a reversed chain with its root and an unrelated CA", ValidAs.Both, DisorderChain),
            new("a missing intermediate", ValidAs.None, setup => setup.Sent.Remove(setup.Signer))
            {
                NeedsIntermediate = true,
            },
        ];

    static CertificateVariation[] Algorithms() =>
        [
            new("an Ed25519 leaf", ValidAs.Both, setup => setup.Leaf.Key = TestKey.Ed25519()) { Refusal = "Ed25519" },
            new("a leaf with 1024 bits", ValidAs.Both, setup => setup.Leaf.Key = TestKey.Rsa(1024, "leaf"))
            {
                Refusal = "1024 bits",
            },
            new("a CA with 1024 bits", ValidAs.Both, UseSmallKey) { Refusal = "1024 bits" },
            new("a root that signed itself with SHA-1", ValidAs.Both, setup => setup.Root.Hash = "SHA1"),
            new("a leaf that is signed with SHA-1", ValidAs.None, setup =>
            {
                setup.Signer.Key = setup.Pick(TestKey.Ecdsa(), TestKey.Rsa(2048, setup.Signer.Name));
                setup.Leaf.Hash = "SHA1";
            }) { Refusal = "insecure" },
            new("a signature of another key", ValidAs.None, setup => setup.Leaf.ForgedBy = TestKey.Ecdsa()),
            new("a signature of another Ed25519 key", ValidAs.None, setup =>
            {
                setup.Signer.Key = TestKey.Ed25519();
                setup.Leaf.ForgedBy = TestKey.Ed25519();
            }),
        ];

    static CertificateVariation[] Issuers() =>
        [
            new("a leaf with the subject of its CA", ValidAs.Both, setup => setup.Leaf.Name = setup.Signer.Name)
            {
                ReplacesIssuer = true,
                Refusal = CannotBeSent,
            },
            new("a root of version 1", ValidAs.Both, setup => setup.Root.IsVersion1 = true),
            new("an intermediate of version 1", ValidAs.None, setup => setup.Signer.IsVersion1 = true)
            {
                NeedsIntermediate = true,
            },
            new("a CA without basic constraints", ValidAs.None, setup =>
                setup.AnyCA().Remove(X509Extensions.BasicConstraints)
            ),
            new("an issuer that is not a CA", ValidAs.None, setup =>
                setup.AnyCA().Set(X509Extensions.BasicConstraints, new BasicConstraints(cA: false))
            ),
            new("a CA without a key usage", ValidAs.Both, setup => setup.AnyCA().Remove(X509Extensions.KeyUsage)),
            new("a CA that may not sign certificates", ValidAs.None, setup =>
                setup.AnyCA().Set(X509Extensions.KeyUsage, new KeyUsage(KeyUsage.DigitalSignature))
            ),
            new("the longest path that the root allows", ValidAs.Both, setup => LimitPath(setup, setup.Path.Count - 2)),
            new("a path that is too long", ValidAs.None, setup => LimitPath(setup, setup.Path.Count - 3))
            {
                NeedsIntermediate = true,
            },
        ];

    static CertificateVariation[] Names() =>
        [
            Constrained(
                "a permitted subdomain",
                ValidAs.Both,
                Dns("db.Example.com"),
                permitted: [Dns("localhost"), Dns(".example.com")]
            ),
            Constrained(
                "a domain that only ends alike",
                ValidAs.None,
                Dns("badexample.com"),
                permitted: [Dns("localhost"), Dns("example.com")]
            ),
            Constrained("an excluded domain", ValidAs.None, Dns("a.b.EXAMPLE.com"), excluded: [Dns("example.com")]),
            Constrained(
                "a wildcard for an excluded host",
                ValidAs.None,
                Dns("*.example.com"),
                excluded: [Dns("db.example.com")]
            ),
            Constrained(
                "a wildcard next to an excluded host",
                ValidAs.Both,
                Dns("*.a.example.com"),
                excluded: [Dns("db.example.com")]
            ),
            Constrained(
                "a name with a space",
                ValidAs.None,
                Dns("a b.example.com"),
                permitted: [Dns("localhost"), Dns("example.com")]
            ),
            Constrained("a permitted address", ValidAs.Both, Address("127.1.2.3"), permitted: [Address("127.0.0.0/8")]),
            Constrained(
                "an address of another family",
                ValidAs.None,
                Address("::1"),
                permitted: [Address("127.0.0.0/8")]
            ),
            Constrained(
                "an excluded address",
                ValidAs.None,
                Address("192.0.2.130"),
                excluded: [Address("192.0.2.128/25")]
            ),
            Constrained(
                "a permitted email address",
                ValidAs.Both,
                Email("a@example.com"),
                permitted: [Email("example.com")]
            ),
            Constrained(
                "another email address",
                ValidAs.None,
                Email("a@example.com"),
                permitted: [Email("b@example.com")]
            ),
            Constrained(
                "a permitted URI",
                ValidAs.Both,
                Uri("spiffe://example.com/db"),
                permitted: [Uri("example.com")]
            ),
            Constrained(
                "an excluded URI",
                ValidAs.None,
                Uri("spiffe://a.example.com/db"),
                excluded: [Uri(".example.com")]
            ),
            new("a constraint on the subject", ValidAs.Both, setup => ConstrainSubject(setup, isCritical: false)),
            new("a critical constraint on the subject", ValidAs.None, setup =>
                ConstrainSubject(setup, isCritical: true)
            ),
            new("a host only in the common name", ValidAs.Client, setup =>
            {
                setup.Leaf.Name = setup.Host;
                setup.Leaf.Remove(X509Extensions.SubjectAlternativeName);
            }),
        ];

    static CertificateVariation[] Extensions() =>
        [
            new("no extended key usage", ValidAs.Both, setup => setup.Leaf.Remove(X509Extensions.ExtendedKeyUsage)),
            new("any extended key usage", ValidAs.Both, setup => Allow(setup.Leaf, KeyPurposeID.AnyExtendedKeyUsage)),
            new("a leaf for servers", ValidAs.Server, setup => Allow(setup.Leaf, KeyPurposeID.id_kp_serverAuth)),
            new("a leaf for clients", ValidAs.Client, setup => Allow(setup.Leaf, KeyPurposeID.id_kp_clientAuth)),
            new("a CA for servers", ValidAs.Server, setup => Allow(setup.AnyCA(), KeyPurposeID.id_kp_serverAuth)),
            new("a CA for email", ValidAs.None, setup => Allow(setup.AnyCA(), KeyPurposeID.id_kp_emailProtection)),
            new("a leaf whose key usage lacks signatures", ValidAs.Both, setup =>
                setup.Leaf.Set(
                    X509Extensions.KeyUsage,
                    new KeyUsage(KeyUsage.KeyEncipherment | KeyUsage.DataEncipherment)
                )
            )
            {
                Refusal = "lacks digitalSignature",
            },
            new("an unknown extension", ValidAs.Both, setup =>
                setup.Pick([.. setup.Path]).Set(Private, DerNull.Instance)
            ),
            new("an unknown critical extension", ValidAs.None, setup =>
                setup.Pick([.. setup.Path]).Set(Private, DerNull.Instance, isCritical: true)
            ),
            new("critical names of an unsupported kind", ValidAs.None, setup =>
                setup.Leaf.Set(
                    X509Extensions.SubjectAlternativeName,
                    new GeneralNames(new GeneralName(GeneralName.RegisteredID, Private)),
                    isCritical: true
                )
            ),
            new("a required policy", ValidAs.Both, setup => RequirePolicy(setup, Private)) { NeedsIntermediate = true },
            new("another policy than the required one", ValidAs.None, setup =>
                RequirePolicy(setup, Private.Branch("1"))
            )
            {
                NeedsIntermediate = true,
            },
        ];

    static void ReissueRoot(CertificateSetup setup) => Reissue(setup, setup.Trusted, setup.Root);

    static void SendReissuedIntermediate(CertificateSetup setup) => Reissue(setup, setup.Sent, setup.Signer);

    static void TrustReissuedIntermediate(CertificateSetup setup)
    {
        setup.Sent.Clear();
        setup.Trusted.Clear();
        Reissue(setup, setup.Trusted, setup.Signer);
    }

    static void RenewExpiredRoot(CertificateSetup setup)
    {
        setup.Trusted.Add(setup.Root.Reissued());
        setup.Root.ValidDays = (-10, -1);
    }

    static void CrossSignRoot(CertificateSetup setup)
    {
        var crossSigned = setup.Root.Reissued();
        crossSigned.Issuer = CertificateSpec.CA("previous", TestKey.Ecdsa(), issuer: null);
        setup.Sent.Add(crossSigned);
        TrustOnly(setup, crossSigned.Issuer);
    }

    static void TrustAmongNamesakes(CertificateSetup setup, CertificateSpec ca) =>
        TrustOnly(setup, Namesake(ca), ca, Namesake(ca));

    static void TrustOnly(CertificateSetup setup, params CertificateSpec[] cas)
    {
        setup.Trusted.Clear();
        setup.Trusted.AddRange(cas);
    }

    static void MoveIntermediatesToBundle(CertificateSetup setup)
    {
        setup.Trusted.AddRange(setup.Sent);
        setup.Sent.Clear();
    }

    static void TrustSelfSignedLeaf(CertificateSetup setup)
    {
        setup.Leaf.Issuer = null;
        setup.Trusted.Add(setup.Leaf);
    }

    static void DisorderChain(CertificateSetup setup)
    {
        setup.Sent.AddRange(setup.Root, CertificateSpec.CA("unrelated", TestKey.Ecdsa(), issuer: null));
        setup.Sent.Reverse();
    }

    /// <summary>Replaces a CA with a copy that the certificates do not name by its serial number or key ID.</summary>
    static void Reissue(CertificateSetup setup, List<CertificateSpec> file, CertificateSpec ca)
    {
        foreach (var certificate in setup.Path)
            certificate.Reference = IssuerReference.KeyIdAndSerial;
        var reissued = ca.Reissued();
        reissued.KeyId = setup.Pick(ca.KeyId, [1, 2, 3]);
        file.Remove(ca);
        file.Add(reissued);
    }

    static CertificateSpec Namesake(CertificateSpec ca) => CertificateSpec.CA(ca.Name, TestKey.Ecdsa(), ca.Issuer);

    static void UseSmallKey(CertificateSetup setup)
    {
        setup.AnyCA().Key = TestKey.Rsa(1024, "ca");
        // A longer hash does not fit into a PSS signature of this size.
        foreach (var certificate in setup.Path.Concat(setup.Sent).Concat(setup.Trusted))
            certificate.Hash = certificate.Hash == "SHA1" ? "SHA1" : "SHA256";
    }

    static void LimitPath(CertificateSetup setup, int intermediates) =>
        setup.Root.Set(X509Extensions.BasicConstraints, new BasicConstraints(intermediates), isCritical: true);

    static void Allow(CertificateSpec certificate, KeyPurposeID purpose) =>
        certificate.Set(X509Extensions.ExtendedKeyUsage, new ExtendedKeyUsage(purpose));

    static CertificateVariation Constrained(
        string name,
        ValidAs verdict,
        GeneralName claimed,
        GeneralName[]? permitted = null,
        GeneralName[]? excluded = null
    ) => new(name, verdict, setup =>
        {
            setup.SetNames(claimed);
            Constrain(setup, permitted, excluded, isCritical: setup.Pick(true, false));
        });

    static void ConstrainSubject(CertificateSetup setup, bool isCritical) =>
        Constrain(setup, [new(new X509Name("O=other"))], excluded: null, isCritical);

    static void Constrain(CertificateSetup setup, GeneralName[]? permitted, GeneralName[]? excluded, bool isCritical)
    {
        var constraints = new NameConstraints(Subtrees(permitted), Subtrees(excluded));
        setup.AnyCA().Set(X509Extensions.NameConstraints, constraints, isCritical);

        static GeneralSubtrees? Subtrees(GeneralName[]? names) =>
            names is null ? null : new(names.Select(name => new GeneralSubtree(name)).ToArray());
    }

    static void RequirePolicy(CertificateSetup setup, DerObjectIdentifier ofLeaf)
    {
        foreach (var certificate in setup.Path)
        {
            var policy = new PolicyInformation(certificate == setup.Leaf ? ofLeaf : Private);
            certificate.Set(X509Extensions.CertificatePolicies, new DerSequence(policy));
        }

        var requireExplicitPolicy = new DerTaggedObject(isExplicit: false, tagNo: 0, DerInteger.Zero);
        setup.Signer.Set(X509Extensions.PolicyConstraints, new DerSequence(requireExplicitPolicy), isCritical: true);
    }

    static GeneralName Dns(string name) => new(GeneralName.DnsName, name);

    static GeneralName Address(string address) => new(GeneralName.IPAddress, address);

    static GeneralName Email(string address) => new(GeneralName.Rfc822Name, address);

    static GeneralName Uri(string uri) => new(GeneralName.UniformResourceIdentifier, uri);
}
