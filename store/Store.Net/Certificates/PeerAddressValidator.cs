using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Net.Certificates;

/// <summary>
/// Requires a peer's certificate to name the source address of its connection, so that a stolen key is useless on other
/// machines. --peer-skip-client-san-verification disables the check.
/// </summary>
/// <remarks>
/// Where clients have certificates of the same authority, as with kubeadm, theirs are no way in: a member serves its
/// peers, so that its certificate is one for servers, too. etcd takes one for clients alone. As in etcd a certificate
/// that names nobody is good from everywhere.
/// </remarks>
static class PeerAddressValidator
{
    /// <summary>anyExtendedKeyUsage (RFC 5280 4.2.1.12).</summary>
    const string Any = "2.5.29.37.0";

    /// <summary>Null when the certificate is a member's and names the address, or a host that has it.</summary>
    public static async Task<string?> ValidateAsync(
        X509Certificate2 certificate,
        IPAddress remote,
        TlsOptions options,
        CancellationToken cancellationToken
    )
    {
        var from = remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote;
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        var addresses = names.SelectMany(name => name.EnumerateIPAddresses()).ToList();
        var hosts = names.SelectMany(name => name.EnumerateDnsNames()).ToList();
        var subject = $"certificate of \"{certificate.Subject}\"";
        // Unless members have a certificate of its own for the connections that they open.
        if (options.DialCertFile.Length == 0 && IsClientOnly(certificate))
            return $"{subject}: it is for clients only, and a member's is for servers, too";
        if (options.SkipClientSanVerification || (addresses.Count == 0 && hosts.Count == 0))
            return null;
        if (addresses.Contains(from))
            return null;
        foreach (var host in hosts.Where(host => !IsWildcard(host)))
            if (await ResolvesToAsync(host, from, cancellationToken))
                return null;
        if (
            hosts.Count > 0
            && await ReverseLookupAsync(from, cancellationToken) is { } name
            && hosts.Any(host => Names(host, name))
        )
            return null;
        return $"{subject}: none of its names"
            + $" ({string.Join(", ", hosts.Concat(addresses.Select(address => address.ToString())))}) is {from}; let"
            + " members come from there with --peer-skip-client-san-verification";
    }

    static bool IsClientOnly(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault() is { } purposes
        && !purposes.EnhancedKeyUsages.Cast<Oid>().Any(purpose => purpose.Value is ChainValidator.ServerAuth or Any);

    static bool IsWildcard(string host) => host.StartsWith("*.", StringComparison.Ordinal);

    /// <param name="name">Of the address.</param>
    internal static bool Names(string host, string name) =>
        IsWildcard(host)
            ? name.EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
            : name.Equals(host, StringComparison.OrdinalIgnoreCase);

    static async Task<bool> ResolvesToAsync(string host, IPAddress address, CancellationToken cancellationToken)
    {
        try
        {
            return (await Dns.GetHostAddressesAsync(host, cancellationToken)).Contains(address);
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>The other way round: for wildcards, and for a host whose name leads to another of its addresses, or is
    /// known only where it comes from. Null without a name.</summary>
    static async Task<string?> ReverseLookupAsync(IPAddress address, CancellationToken cancellationToken)
    {
        try
        {
            return (await Dns.GetHostEntryAsync(address.ToString(), cancellationToken)).HostName.TrimEnd('.');
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
