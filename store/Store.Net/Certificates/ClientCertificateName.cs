using System.Buffers;
using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Store.Net.Certificates;

/// <summary>
/// Identifies a client by its verified certificate. This feature is added to <c>HttpContext.Features</c> only if the
/// connection requested a client certificate and the certificate is valid. An unverified name is therefore never
/// exposed.
/// </summary>
/// <param name="CommonName">
/// The common name (CN) of the subject, or an empty string if the subject has none. As in Go, the last CN is used if
/// there are several.
/// </param>
public sealed record ClientCertificateName(string CommonName)
{
    const string CommonNameOid = "2.5.4.3";

    /// <summary>The characters of a PrintableString, with the asterisk and the ampersand that Go allows.</summary>
    static readonly SearchValues<byte> Printable = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789 '()+,-./:=?*&"u8
    );

    internal static ClientCertificateName Parse(X509Certificate2 certificate) =>
        new(CommonNameOf(certificate.SubjectName));

    /// <exception cref="AsnContentException">The name is malformed.</exception>
    internal static string CommonNameOf(X500DistinguishedName subject)
    {
        var name = "";
        var parts = new AsnReader(subject.RawData, AsnEncodingRules.DER).ReadSequence();
        while (parts.HasData)
        {
            var set = parts.ReadSetOf(skipSortOrderValidation: true);
            while (set.HasData)
            {
                var pair = set.ReadSequence();
                if (pair.ReadObjectIdentifier() == CommonNameOid)
                    name = ReadString(pair);
            }
        }

        return name;
    }

    static string ReadString(AsnReader value)
    {
        var tag = value.PeekTag();
        if (tag.TagClass != TagClass.Universal)
            return "";
        var content = value.PeekContentBytes().Span;
        var type = (UniversalTagNumber)tag.TagValue;
        return type switch
        {
            UniversalTagNumber.PrintableString when !content.ContainsAnyExcept(Printable) => Encoding.ASCII.GetString(
                content
            ),
            UniversalTagNumber.UTF8String
            or UniversalTagNumber.BMPString
            or UniversalTagNumber.T61String
            or UniversalTagNumber.IA5String
            or UniversalTagNumber.NumericString
            or UniversalTagNumber.VisibleString => value.ReadCharacterString(type),
            _ => throw new AsnContentException("the common name is not a valid string"),
        };
    }
}
