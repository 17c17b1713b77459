using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Operator.Controller.Members;

/// <summary>Where a member listens: dialled by its pod's address, as names take a while to appear and to go, and known
/// by its name where it shows a certificate.</summary>
/// <param name="Tls">Null for plaintext.</param>
sealed record MemberEndpoint(string Ip, int Port, string Host, MemberTrust? Tls)
{
    /// <summary>See <see cref="Core.MemberAuth"/>. Not public, so that ToString omits it.</summary>
    internal string? SetupPassword { get; init; }

    public string Url =>
        Tls is not null ? $"https://{Host}:{Port}"
        : Ip.Contains(':', StringComparison.Ordinal) ? $"http://[{Ip}]:{Port}"
        : $"http://{Ip}:{Port}";
}

/// <summary>What the operator shows, and whom it trusts. Equal when made from the same texts.</summary>
sealed class MemberTrust : IEquatable<MemberTrust>, IDisposable
{
    readonly string made;

    MemberTrust(string certificate, string key, string authorities)
    {
        made = Fingerprint(certificate, key, authorities);
        (ShownPem, TrustedPem) = (certificate, authorities);
        Trusted.ImportFromPem(authorities);
        Shown = X509Certificate2.CreateFromPem(certificate, key);
    }

    /// <summary>Null when one of the texts is damaged anywhere. The Secret is of no use then, and the planner says so
    /// or has it made anew.</summary>
    public static MemberTrust? Of(string certificate, string key, string authorities)
    {
        try
        {
            return new MemberTrust(certificate, key, authorities);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    public string ShownPem { get; }

    public string TrustedPem { get; }

    public X509Certificate2 Shown { get; }

    public X509Certificate2Collection Trusted { get; } = [];

    public static string Fingerprint(string certificate, string key, string authorities) =>
        Core.Model.Fingerprint.Of($"{certificate}\n{key}\n{authorities}");

    public bool IsMadeFrom(string fingerprint) => made == fingerprint;

    public bool Equals(MemberTrust? other) => other is not null && made == other.made;

    public override bool Equals(object? obj) => Equals(obj as MemberTrust);

    public override int GetHashCode() => made.GetHashCode(StringComparison.Ordinal);

    public void Dispose()
    {
        Shown.Dispose();
        foreach (var certificate in Trusted)
            certificate.Dispose();
    }
}
