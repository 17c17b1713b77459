using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Store.Net.Certificates;
using Store.Protocol.Tenants;
using Store.State.Membership;
using Store.Tls;

namespace Store.Api.Tenants;

/// <summary>Checks that every member will be able to serve a tenant's TLS endpoint.</summary>
static class EndpointValidation
{
    const int MaxServerNames = 16;
    const int MaxBytes = 32 << 10;

    /// <summary>Returns the error, or <c>null</c> if the endpoint is valid or absent.</summary>
    public static Status? Check(TenantEndpoint? endpoint, ClusterView cluster) =>
        endpoint is null || endpoint.CalculateSize() == 0 ? null
        : (CheckNames(endpoint, cluster) ?? CheckContents(endpoint) ?? CheckCertificates(endpoint)) is { } error
            ? new Status(StatusCode.InvalidArgument, $"invalid endpoint: {error}")
        : null;

    static string? CheckNames(TenantEndpoint endpoint, ClusterView cluster)
    {
        var names = endpoint.ServerNames;
        if (names.Count is 0 or > MaxServerNames)
            return $"specify between 1 and {MaxServerNames} server names";
        if (names.FirstOrDefault(name => !IsDnsName(name)) is { } invalid)
            return $"{TenantErrors.Quote(invalid)} is not a lowercase DNS name; clients cannot select an IP address or"
                + " a wildcard with SNI";
        // Only the tenant's users can authenticate under its server names, so this would lock root out.
        var hosts = cluster
            .Members.Values.SelectMany(member => member.ClientUrls)
            .Select(url => Uri.TryCreate(url, UriKind.Absolute, out var parsed) ? parsed.Host : "");
        return names.Intersect(hosts).FirstOrDefault() is { } advertised
            ? $"{TenantErrors.Quote(advertised)} is the client address of a member; choose another name"
            : null;
    }

    static bool IsDnsName(string name) =>
        name.Length <= 253
        && name.Split('.') is var labels
        && !labels[^1].All(char.IsAsciiDigit)
        && labels.All(label =>
            label is { Length: <= 63 } and [not '-', ..] and [.., not '-']
            && label.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-')
        );

    /// <summary>Responses contain the certificates, so they must not include a private key.</summary>
    static string? CheckContents(TenantEndpoint endpoint) =>
        endpoint.CalculateSize() > MaxBytes ? $"the certificates and the key must not exceed {MaxBytes >> 10} KiB"
        : HasKey(endpoint.CertificatePem) ? "the server certificate contains a private key; remove it"
        : HasKey(endpoint.ClientCaPem) ? "the client CA contains a private key; remove it"
        : null;

    static bool HasKey(ByteString pem) => pem.Span.IndexOf("PRIVATE KEY"u8) >= 0;

    static string? CheckCertificates(TenantEndpoint endpoint)
    {
        try
        {
            var tls = TlsMaterial.FromPem(
                endpoint.CertificatePem.Span,
                endpoint.KeyPem.Span,
                endpoint.ClientCaPem.Span
            );
            using var certificate = tls.Server.TargetCertificate;
            return endpoint.ServerNames.FirstOrDefault(name => !certificate.MatchesHostname(name)) is { } name
                ? $"the certificate is not valid for {TenantErrors.Quote(name)}; add it as a subject alternative name"
                : null;
        }
        catch (Exception invalid) when (invalid is PemException or CryptographicException)
        {
            return invalid.Message;
        }
    }
}
