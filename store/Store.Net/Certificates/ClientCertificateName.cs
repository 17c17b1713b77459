using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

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

    internal static ClientCertificateName Parse(X509Certificate2 certificate)
    {
        var name = "";
        var parts = new AsnReader(certificate.SubjectName.RawData, AsnEncodingRules.DER).ReadSequence();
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

        return new(name);
    }

    static string ReadString(AsnReader value)
    {
        var tag = value.PeekTag();
        return tag.TagClass == TagClass.Universal ? value.ReadCharacterString((UniversalTagNumber)tag.TagValue) : "";
    }
}
