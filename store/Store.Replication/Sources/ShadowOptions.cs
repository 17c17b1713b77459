using Store.Client;

namespace Store.Replication.Sources;

/// <summary>A member's configuration of the etcd cluster that it follows.</summary>
/// <param name="Urls">The client URLs of etcd's members.</param>
/// <param name="Credentials">The settings for connecting to the first of the URLs, which apply to all members.</param>
/// <param name="BytesPerSecond">The rate limit for snapshots and comparisons, or 0 for none.</param>
/// <param name="VerificationInterval">The pause between two comparisons of all keys.</param>
public sealed record ShadowOptions(
    IReadOnlyList<string> Urls,
    MemberOptions Credentials,
    long BytesPerSecond,
    TimeSpan VerificationInterval
)
{
    /// <summary>The directory whose files replace <see cref="Credentials"/>, if any.</summary>
    public string? CredentialsDirectory { get; init; }

    /// <summary>Whether the member would admit clients without a certificate, although no flag allows that.</summary>
    public bool WouldDropCertificates { get; init; }

    /// <summary>Whether the member has a client certificate or a password for etcd.</summary>
    public bool HasCredentials => HasCertificate || Has(Credentials.PasswordFile, SourceDirectory.EtcdPasswordFile);

    internal bool HasCertificate =>
        Urls.Any(url => new Uri(url).Scheme == Uri.UriSchemeHttps) && Has(Credentials.CertFile, "tls.crt");

    /// <summary>Returns the settings for one connection. The directory may have gained or lost files.</summary>
    internal MemberOptions MemberAt(string url) =>
        CredentialsDirectory is { } directory
            ? SourceDirectory.EtcdAt(url, directory)
            : Credentials with
            {
                Endpoint = new Uri(url),
            };

    bool Has(string? flag, string file) =>
        CredentialsDirectory is { } directory ? File.Exists(Path.Combine(directory, file)) : flag is not null;
}
