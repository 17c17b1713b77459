using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Store.Tls;

/// <summary>
/// Checks subject alternative names against the name constraints of a CA (RFC 5280 §4.2.1.10). As in Go, constraints
/// on other kinds of names, such as the subject, are ignored unless the extension is critical.
/// </summary>
/// <remarks>One instance serves all paths of a certificate, and limits the work for them together.</remarks>
sealed class NameConstraints
{
    public const string Extension = "2.5.29.30",
        SubjectAlternativeName = "2.5.29.17";

    /// <summary>The limit on names times constraints. A tenant can choose both, because it owns a CA.</summary>
    const int MaxComparisons = 250_000;

    const string TooMany = "has too many name constraints for the number of names in the chain";

    long comparisons;

    /// <summary>The tags of a GeneralName.</summary>
    enum Kind
    {
        Email = 1,
        Dns = 2,
        Uri = 6,
        Address = 7,
    }

    /// <summary>A name or a constraint. Its parts are cached, so that a comparison parses nothing.</summary>
    sealed record Name(Kind Kind, byte[] Value)
    {
        public string Text => field ??= Encoding.Latin1.GetString(Value);

        /// <summary>The local part of an email address.</summary>
        public string User => field ??= Text.Split('@')[0];

        /// <summary>A DNS name without its first label.</summary>
        public string Parent => field ??= Text.Split('.', 2) is [_, var parent] ? parent : "";

        /// <summary>The host that a DNS name, a URI or an email address names, or an empty string.</summary>
        public string Host =>
            field ??= Kind switch
            {
                Kind.Dns => Text,
                Kind.Email when Text.Split('@') is [_, var domain] => domain,
                Kind.Uri when Uri.TryCreate(Text, UriKind.Absolute, out var uri) && !IPAddress.IsValid(uri.Host) =>
                    uri.Host,
                _ => "",
            };

        public bool IsValid => Kind == Kind.Address ? Value.Length is 4 or 16 : IsDomain(Host);

        public bool IsValidConstraint =>
            Kind switch
            {
                Kind.Address => Value.Length is 8 or 32,
                Kind.Email when Text.Contains('@', StringComparison.Ordinal) => IsValid,
                Kind.Dns or Kind.Email or Kind.Uri => Text is "" || IsDomain(Text is ['.', .. var rest] ? rest : Text),
                _ => true,
            };

        public override string ToString() =>
            Kind == Kind.Address && IsValid
                ? new IPAddress(Value).ToString()
                : string.Concat(Text.Where(character => !char.IsControl(character)));
    }

    /// <summary>Describes the first name that the CA may not certify, or returns <c>null</c>.</summary>
    public string? FindViolation(X509Certificate2 ca, IEnumerable<X509Certificate2> issued)
    {
        if (ca.Extensions[Extension] is not { } extension)
            return null;
        if (comparisons > MaxComparisons)
            return TooMany;
        var subtrees = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
        var permitted = ReadSubtrees(subtrees, tag: 0).ToLookup(constraint => constraint.Kind);
        var excluded = ReadSubtrees(subtrees, tag: 1).ToLookup(constraint => constraint.Kind);
        subtrees.ThrowIfNotEmpty();
        var constraints = permitted.Concat(excluded).SelectMany(group => group).ToList();
        // A malformed constraint matches no name, so it would exclude nothing.
        if (constraints is [] || !constraints.TrueForAll(constraint => constraint.IsValidConstraint))
            return "has malformed name constraints";
        if (extension.Critical && constraints.Exists(constraint => !Enum.IsDefined(constraint.Kind)))
            return "has critical name constraints on a kind of name that is not supported, such as the subject";
        var names = issued.SelectMany(AlternativeNamesOf).ToList();
        comparisons += (long)names.Count * constraints.Count;
        if (comparisons > MaxComparisons)
            return TooMany;
        var violation = names.Find(name =>
            Enum.IsDefined(name.Kind) && !IsAllowed(name, [.. permitted[name.Kind]], [.. excluded[name.Kind]])
        );
        return violation is null ? null : $"has name constraints that do not allow {violation}";
    }

    /// <summary>Returns whether a certificate has an alternative name of one of the supported kinds.</summary>
    public static bool HasSupportedName(X509Certificate2 certificate) =>
        AlternativeNamesOf(certificate).Exists(name => Enum.IsDefined(name.Kind));

    static bool IsDomain(string text) =>
        !text.AsSpan().ContainsAnyExceptInRange('!', '~') && !text.Split('.').Contains("");

    static bool IsAllowed(Name name, Name[] permitted, Name[] excluded) =>
        (permitted is [] && excluded is [])
        || (
            name.IsValid
            && (permitted is [] || permitted.Any(constraint => IsWithin(name, constraint)))
            && !excluded.Any(constraint => IsWithin(name, constraint) || IsWildcardFor(name, constraint))
        );

    static bool IsWithin(Name name, Name constraint) =>
        name.Kind switch
        {
            Kind.Address => IsInNetwork(name.Value, constraint.Value),
            Kind.Email when constraint.Host.Length > 0 => name.User == constraint.User
                && name.Host.Equals(constraint.Host, StringComparison.OrdinalIgnoreCase),
            _ => IsInDomain(name.Host, constraint.Text),
        };

    /// <param name="domain">A domain with its subdomains or, with a leading period, only the subdomains.</param>
    static bool IsInDomain(string host, string domain) =>
        host.EndsWith(domain, StringComparison.OrdinalIgnoreCase)
        && (domain is "" or ['.', ..] || host.AsSpan()[..^domain.Length] is [] or [.., '.']);

    /// <summary>Returns whether a name such as *.example.com matches a host such as db.example.com.</summary>
    static bool IsWildcardFor(Name name, Name host) =>
        name.Kind == Kind.Dns
        && name.Text.StartsWith("*.", StringComparison.Ordinal)
        && name.Parent.Equals(host.Parent, StringComparison.OrdinalIgnoreCase);

    /// <param name="network">An address, followed by its mask.</param>
    static bool IsInNetwork(byte[] address, byte[] network) =>
        network.Length == 2 * address.Length
        && address.Index().All(part => ((part.Item ^ network[part.Index]) & network[address.Length + part.Index]) == 0);

    static List<Name> ReadSubtrees(AsnReader constraints, int tag)
    {
        var names = new List<Name>();
        var expected = new Asn1Tag(TagClass.ContextSpecific, tag);
        if (constraints.HasData && constraints.PeekTag().HasSameClassAndValue(expected))
            for (var subtrees = constraints.ReadSequence(expected); subtrees.HasData; )
                names.Add(ReadName(subtrees.ReadSequence()));
        return names;
    }

    static List<Name> AlternativeNamesOf(X509Certificate2 certificate)
    {
        var names = new List<Name>();
        if (certificate.Extensions[SubjectAlternativeName] is { } extension)
            for (var list = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence(); list.HasData; )
                names.Add(ReadName(list));
        return names;
    }

    static Name ReadName(AsnReader reader)
    {
        var name = new Name((Kind)reader.PeekTag().TagValue, reader.PeekContentBytes().ToArray());
        reader.ReadEncodedValue();
        return name;
    }
}
