using System.Collections.Frozen;
using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Net.Certificates;

/// <summary>
/// Represents the certificates that a CRL file revokes (RFC 5280 §5). The file contains either a single DER-encoded
/// CRL, or PEM-encoded CRLs from one or more CAs.
/// </summary>
/// <remarks>
/// The CRL file is trusted in the same way as the CA file, so the signatures and dates of the CRLs are not verified.
/// etcd does not verify them either. It also ignores their issuers, which are compared here only by common name: some
/// Go programs reorder or omit the other attributes of a CA when they write its CRL.
/// </remarks>
public sealed class RevocationList
{
    const string PemLabel = "X509 CRL";

    readonly FrozenSet<(string Issuer, BigInteger Serial)> revoked;

    RevocationList(IEnumerable<(string, BigInteger)> revoked) => this.revoked = revoked.ToFrozenSet();

    public static RevocationList Empty { get; } = new([]);

    /// <summary>Parses a PEM-encoded or DER-encoded CRL file.</summary>
    /// <exception cref="FormatException">The file is not a revocation list or is truncated.</exception>
    public static RevocationList Parse(byte[] file)
    {
        try
        {
            // DER starts with a SEQUENCE tag, whereas PEM starts with dashes or a comment.
            if (file is [0x30, ..])
                return new(ReadEntries(file));
            var lists = PemFile.ParseBlocks(file).Where(block => block.Label == PemLabel).ToList();
            return lists.Count > 0
                ? new(lists.SelectMany(list => ReadEntries(list.Data)))
                : throw new FormatException("no revocation list (X509 CRL) found");
        }
        catch (Exception exception) when (exception is AsnContentException or CryptographicException)
        {
            throw new FormatException("invalid revocation list: " + exception.Message);
        }
    }

    public bool Contains(X509Certificate2 certificate) =>
        revoked.Count > 0
        && revoked.Contains(
            (
                ClientCertificateName.CommonNameOf(certificate.IssuerName),
                new(certificate.SerialNumberBytes.Span, isBigEndian: true)
            )
        );

    static List<(string, BigInteger)> ReadEntries(byte[] der)
    {
        var list = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag().HasSameClassAndValue(Asn1Tag.Integer))
            list.ReadInteger(); // version
        list.ReadSequence(); // signature
        var issuer = ClientCertificateName.CommonNameOf(new X500DistinguishedName(list.ReadEncodedValue().Span));
        if (!IsTime(list.PeekTag()))
            throw new FormatException("invalid revocation list: the issue date (thisUpdate) is missing");
        list.ReadEncodedValue();
        if (list.HasData && IsTime(list.PeekTag()))
            list.ReadEncodedValue(); // nextUpdate
        if (!list.HasData || !list.PeekTag().HasSameClassAndValue(Asn1Tag.Sequence))
            return [];
        var entries = list.ReadSequence();
        var revoked = new List<(string, BigInteger)>();
        while (entries.HasData)
            revoked.Add((issuer, entries.ReadSequence().ReadInteger()));
        return revoked;
    }

    static bool IsTime(Asn1Tag tag) =>
        tag.HasSameClassAndValue(Asn1Tag.UtcTime) || tag.HasSameClassAndValue(Asn1Tag.GeneralizedTime);
}
