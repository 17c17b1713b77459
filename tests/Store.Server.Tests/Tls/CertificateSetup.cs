using System.Security.Cryptography;
using Org.BouncyCastle.Asn1.X509;

namespace Store.Server.Tests;

/// <summary>
/// A certificate with its chain, its key and a trust bundle. A seed chooses the depth, the keys and the encodings of a
/// valid setup, which <see cref="CertificateVariation"/>s then change.
/// </summary>
sealed class CertificateSetup
{
    readonly Random random;
    readonly IReadOnlyList<CertificateVariation> variations;

    public CertificateSetup(Random random, params IReadOnlyList<CertificateVariation> variations)
    {
        this.random = random;
        this.variations = variations;
        var allowsEd25519 = !variations.Any(variation => variation.ReplacesIssuer);
        Root = CertificateSpec.CA("root", NewKey("root", allowsEd25519), issuer: null);
        Trusted.Add(Root);
        var depth = random.Next(variations.Any(variation => variation.NeedsIntermediate) ? 1 : 0, 4);
        for (var i = 1; i <= depth; i++)
            Sent.Insert(0, CertificateSpec.CA($"ca {i}", NewKey($"ca {i}", allowsEd25519), Sent.FirstOrDefault(Root)));
        Signer = Sent.FirstOrDefault(Root);
        Leaf = new("leaf", NewKey("leaf", allowsEd25519: false), Signer);
        Leaf.Set(
            X509Extensions.ExtendedKeyUsage,
            new ExtendedKeyUsage(KeyPurposeID.id_kp_serverAuth, KeyPurposeID.id_kp_clientAuth)
        );
        SetNames();
        Path = [Leaf, .. Sent, Root];
        var reference = Pick(Enum.GetValues<IssuerReference>());
        foreach (var certificate in Path)
        {
            certificate.Reference = reference;
            certificate.Hash = Pick("SHA256", "SHA384", "SHA512");
            certificate.UsesPss = Pick(true, false);
        }

        Host = Pick("127.0.0.1", "localhost");
        foreach (var variation in variations)
            variation.Apply(this);
    }

    public CertificateSpec Root { get; }

    /// <summary>The CA that issued the leaf, which is the root if there is no intermediate.</summary>
    public CertificateSpec Signer { get; }

    public CertificateSpec Leaf { get; }

    /// <summary>The original chain from the leaf to the root.</summary>
    public IReadOnlyList<CertificateSpec> Path { get; }

    /// <summary>The certificates that follow the leaf in its file.</summary>
    public List<CertificateSpec> Sent { get; } = [];

    public List<CertificateSpec> Trusted { get; } = [];

    /// <summary>The name by which clients address a server.</summary>
    public string Host { get; }

    /// <summary>Makes the leaf valid for the loopback interface and for more names.</summary>
    public void SetNames(params GeneralName[] more) =>
        Leaf.Set(
            X509Extensions.SubjectAlternativeName,
            new GeneralNames([new(GeneralName.DnsName, "localhost"), new(GeneralName.IPAddress, "127.0.0.1"), .. more])
        );

    /// <summary>Returns the root or one of the intermediates.</summary>
    public CertificateSpec AnyCA() => Path[random.Next(1, Path.Count)];

    public T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    /// <summary>Returns whether an error is the documented reason not to present this certificate.</summary>
    public bool Explains(string refusal) =>
        variations.Any(variation => variation.Refusal is { } text && refusal.Contains(text, StringComparison.Ordinal));

    /// <summary>Returns the contents of the files, in encodings that the seed chooses.</summary>
    public (string Chain, string Key, string Trust) Encode()
    {
        var issued = Sent.Concat(Trusted).Append(Leaf).Distinct().ToDictionary(spec => spec, spec => spec.Issue());
        var (newLine, comment) = (Pick("\n", "\r\n"), Pick("", "Bag Attributes\n    friendlyName: a\n\n"));
        var chain = Certificates([Leaf, .. Sent]);
        // etcd ignores the label of a key.
        var label = Pick("PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY");
        var key = Block(label, Pick(Leaf.Key.Pkcs8, Leaf.Key.Traditional));
        return Pick(true, false, false)
            ? (key + chain, chain + key, Certificates(Trusted))
            : (chain, key, Certificates(Trusted));

        string Certificates(IEnumerable<CertificateSpec> specs) =>
            string.Concat(specs.Select(spec => Block("CERTIFICATE", issued[spec])));

        string Block(string name, byte[] data) =>
            $"{comment}{PemEncoding.WriteString(name, data)}\n".ReplaceLineEndings(newLine);
    }

    public override string ToString() =>
        $"{string.Join(" and ", variations.Select(variation => variation.Name))}, with {Path.Count} certificates";

    TestKey NewKey(string owner, bool allowsEd25519) =>
        random.Next(8) switch
        {
            0 => TestKey.Ecdsa("nistP384"),
            1 => TestKey.Ecdsa("nistP521"),
            2 => TestKey.Rsa(2048, owner),
            3 => TestKey.Rsa(owner == "leaf" ? 3072 : 2048, owner),
            4 when allowsEd25519 => TestKey.Ed25519(),
            _ => TestKey.Ecdsa(),
        };
}
