using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Finds the paths from a certificate to a trusted one, in which each certificate is signed by the next. Any trusted
/// certificate ends a path: a root, an intermediate CA or the certificate itself.
/// </summary>
/// <remarks>
/// An issuer is identified by its subject and its signature. Key identifiers only decide which CA is tried first.
/// Certificates are compared byte for byte, because .NET's certificate equality compares only fields that an attacker
/// can copy (issuer and serial number).
/// </remarks>
sealed class ChainBuilder(X509Certificate2Collection trusted, X509Certificate2Collection intermediates)
{
    /// <summary>The limit on the signatures that are verified for one certificate, which is Go's.</summary>
    const int MaxSignatureChecks = 100;

    /// <summary>The lower limit for intermediates, whose keys the remote side can make expensive to use.</summary>
    const int MaxIntermediateChecks = 16;

    int checks;
    int intermediateChecks;

    /// <summary>Why a possible issuer was not tried, or <c>null</c> if all were tried.</summary>
    public string? Obstacle { get; private set; }

    public IEnumerable<X509Certificate2[]> FindPaths(X509Certificate2 certificate) =>
        Contains(trusted, certificate)
            ?
            [
                [certificate],
            ]
            : Extend([certificate]);

    IEnumerable<X509Certificate2[]> Extend(X509Certificate2[] path)
    {
        var last = path[^1];
        foreach (var ca in Candidates(trusted, path))
            if (IsWithinLimit(++checks, MaxSignatureChecks) && HasSigned(ca, last))
                yield return [.. path, ca];
        foreach (var ca in Candidates(intermediates, path).Where(ca => !Contains(trusted, ca)))
            if (IsWithinLimit(++intermediateChecks, MaxIntermediateChecks) && HasSigned(ca, last))
                foreach (var complete in Extend([.. path, ca]))
                    yield return complete;
    }

    static IEnumerable<X509Certificate2> Candidates(X509Certificate2Collection cas, X509Certificate2[] path)
    {
        var issuer = path[^1].IssuerName.RawData;
        var keyId = path[^1].Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier;
        return cas.Where(ca => ca.SubjectName.RawData.AsSpan().SequenceEqual(issuer) && !Contains(path, ca))
            .OrderByDescending(ca => keyId is { } id && HasKeyId(ca, id));
    }

    static bool HasKeyId(X509Certificate2 ca, ReadOnlyMemory<byte> id) =>
        ca
            .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
            .Any(own => own.SubjectKeyIdentifierBytes.Span.SequenceEqual(id.Span));

    static bool Contains(IEnumerable<X509Certificate2> certificates, X509Certificate2 certificate) =>
        certificates.Any(other => other.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));

    bool IsWithinLimit(int count, int limit)
    {
        if (count > limit)
            Obstacle = $"no valid chain was found after trying {limit} CAs; remove the CAs that are no longer in use";
        return count <= limit;
    }

    bool HasSigned(X509Certificate2 ca, X509Certificate2 certificate)
    {
        if (CertificateSignature.FindProblem(certificate) is { } signature)
            Obstacle ??= $"a certificate in the chain {signature}";
        else if (CertificateKey.FindProblem(ca, CertificateKey.MinRemoteRsaBits) is { } key)
            Obstacle ??= $"a CA in the chain {key}";
        else
            return CertificateSignature.IsSignedBy(ca, certificate);
        return false;
    }
}
