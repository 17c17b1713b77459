using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Checks certificate policies, which matter only if a certificate has the constraint requireExplicitPolicy. The check
/// is stricter than RFC 5280 §6.1: constraints apply to the whole path, and policies must not be mapped.
/// </summary>
static class PolicyConstraints
{
    const string Policies = "2.5.29.32",
        Mappings = "2.5.29.33",
        Constraints = "2.5.29.36",
        InhibitAnyPolicy = "2.5.29.54",
        AnyPolicy = "2.5.29.32.0";

    public static readonly string[] Extensions = [Policies, Mappings, Constraints, InhibitAnyPolicy];

    /// <param name="path">The certificates from the leaf to the trusted one, whose policies do not count.</param>
    public static bool AreMet(X509Certificate2[] path)
    {
        var issued = path[..^1];
        if (!issued.Any(RequiresExplicitPolicy))
            return true;
        if (issued.Any(certificate => certificate.Extensions[Mappings] is not null))
            return false;
        var lists = issued.Select(PoliciesOf).ToList();
        if (issued.Any(certificate => certificate.Extensions[InhibitAnyPolicy] is not null))
            lists.ForEach(list => list.Remove(AnyPolicy));
        return lists
            .SelectMany(list => list)
            .Any(policy => lists.TrueForAll(list => list.Contains(policy) || list.Contains(AnyPolicy)));
    }

    static bool RequiresExplicitPolicy(X509Certificate2 certificate) =>
        certificate.Extensions[Constraints] is { } extension
        && new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence() is { HasData: true } constraints
        && constraints.PeekTag().HasSameClassAndValue(new(TagClass.ContextSpecific, 0));

    static HashSet<string> PoliciesOf(X509Certificate2 certificate)
    {
        var policies = new HashSet<string>(StringComparer.Ordinal);
        if (certificate.Extensions[Policies] is { } extension)
            for (var list = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence(); list.HasData; )
                policies.Add(list.ReadSequence().ReadObjectIdentifier());
        return policies;
    }
}
