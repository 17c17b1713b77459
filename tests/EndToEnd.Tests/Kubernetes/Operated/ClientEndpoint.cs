using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LocalCluster;

namespace EndToEnd.Tests;

/// <summary>The client Service of a StoreCluster as this process reaches it, with the credentials that the cluster's
/// status names.</summary>
/// <param name="Url">Has the Service's address, because cluster DNS names do not resolve here.</param>
/// <param name="Credentials">The directory with ca.crt, tls.crt and tls.key; null for plaintext.</param>
sealed record ClientEndpoint(string Url, string ServerName, string? Credentials)
{
    /// <param name="address">The Service's host and port, as a URL with any scheme.</param>
    public static async Task<ClientEndpoint> OpenAsync(string cluster, string address)
    {
        var (authority, serverName) = (new Uri(address).Authority, $"{cluster}.default.svc");
        var status = (await Kubectl.ReadAsync("storeclusters", cluster)).GetProperty("status");
        if (!status.TryGetProperty("clientSecretName", out var secret))
            return new($"http://{authority}", serverName, null);
        var directory = Directory.CreateDirectory(Path.Combine(Binaries.RepositoryRoot, "out/test/tls", cluster));
        foreach (
            var entry in (await Kubectl.GetAsync("secret", secret.GetString()!)).GetProperty("data").EnumerateObject()
        )
            await File.WriteAllTextAsync(
                Path.Combine(directory.FullName, entry.Name),
                Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64())
            );
        return new($"https://{authority}", serverName, directory.FullName);
    }

    /// <summary>The same credentials for one member's pod.</summary>
    public ClientEndpoint AtPod(string address) => this with { Url = $"{new Uri(Url).Scheme}://{address}:2379" };

    /// <summary>etcdctl cannot verify another name than the URL's host, so only <see cref="Dial"/> verifies the
    /// server.</summary>
    public Task<ShellResult> EtcdctlAsync(IReadOnlyList<string> arguments, int patience = 1)
    {
        string[] tls = Credentials is null
            ? []
            : ["--insecure-skip-tls-verify", $"--cert={Credentials}/tls.crt", $"--key={Credentials}/tls.key"];
        return Etcdctl.RunAsync("3.5", Url, [.. tls, .. arguments], patience: patience);
    }

    public SocketsHttpHandler Dial()
    {
        if (Credentials is null)
            return new();
        var certificate = X509Certificate2.CreateFromPemFile($"{Credentials}/tls.crt", $"{Credentials}/tls.key");
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile($"{Credentials}/ca.crt");
        return new()
        {
            SslOptions = new SslClientAuthenticationOptions
            {
                LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate,
                CertificateChainPolicy = trust,
                RemoteCertificateValidationCallback = (_, server, _, errors) =>
                    (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
                    && server is X509Certificate2 presented
                    && presented.MatchesHostname(ServerName),
            },
        };
    }
}
