using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Kubernetes.Tests;

/// <summary>
/// The client Service of a StoreCluster, with the credentials from its client Secret or from the provided Secret.
/// </summary>
/// <param name="Url">
/// The URL with the Service's IP address, because this process cannot resolve cluster DNS names.
/// </param>
/// <param name="Credentials">
/// The directory that contains ca.crt, tls.crt and tls.key, or <c>null</c> for plaintext.
/// </param>
sealed record ClientEndpoint(string Url, string ServerName, string? Credentials)
{
    /// <summary>Returns the endpoint of a cluster, and saves its client credentials to a directory.</summary>
    /// <param name="address">The Service's host and port, as a URL with any scheme.</param>
    public static async Task<ClientEndpoint> OpenAsync(string cluster, string address)
    {
        var (hostAndPort, serverName) = (new Uri(address).Authority, $"{cluster}.default.svc");
        var json = JsonObject.Create(await Kubectl.ReadAsync("storeclusters", cluster))!;
        var provided = json["spec"]!["tls"]?["client"]?["issuer"]?["provided"]?["memberSecretRef"]!["name"];
        if ((string?)(json["status"]!["clientSecretName"] ?? provided) is not { } secret)
            return new($"http://{hostAndPort}", serverName, null);
        var directory = Directory.CreateDirectory(Path.Combine(Repository.Root, "out/test/tls", cluster));
        foreach (var entry in (await Kubectl.GetAsync("secret", secret)).GetProperty("data").EnumerateObject())
            await File.WriteAllTextAsync(
                Path.Combine(directory.FullName, entry.Name),
                Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64())
            );
        return new($"https://{hostAndPort}", serverName, directory.FullName);
    }

    /// <summary>Returns an endpoint with the same credentials for one member's pod.</summary>
    public ClientEndpoint ForPod(string address) => this with { Url = $"{new Uri(Url).Scheme}://{address}:2379" };

    /// <summary>
    /// Runs etcdctl without verifying the server certificate, because etcdctl can check it only against the host in the
    /// URL, which is an IP address. Only <see cref="Dial"/> verifies the server certificate.
    /// </summary>
    public Task<ShellResult> EtcdctlAsync(IReadOnlyList<string> arguments, int timeoutFactor = 1)
    {
        string[] tls = Credentials is null
            ? []
            : ["--insecure-skip-tls-verify", $"--cert={Credentials}/tls.crt", $"--key={Credentials}/tls.key"];
        return Etcdctl.RunAsync("3.5", Url, [.. tls, .. arguments], timeoutFactor: timeoutFactor);
    }

    public SocketsHttpHandler Dial()
    {
        if (Credentials is null)
            return new();
        var certificate = X509Certificate2.CreateFromPemFile($"{Credentials}/tls.crt", $"{Credentials}/tls.key");
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile($"{Credentials}/tls.crt");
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
                ClientCertificateContext = SslStreamCertificateContext.Create(certificate, chain, offline: true),
                CertificateChainPolicy = trust,
                RemoteCertificateValidationCallback = (_, server, _, errors) =>
                    (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
                    && server is X509Certificate2 presented
                    && presented.MatchesHostname(ServerName),
            },
        };
    }
}
