using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core.Model;
using Operator.Core.Tls;
using Store.Tls;

namespace Operator.Cli.Tunnel;

/// <summary>
/// The TLS settings for a connection to a member: the cluster's client certificate, the trusted CAs, and the host name
/// that the member's certificate must match.
/// </summary>
sealed class ClientTls(string host, X509Certificate2Collection trusted, SslStreamCertificateContext certificate)
{
    public static async Task<ClientTls> LoadAsync(Kubectl kubectl, StoreCluster cluster, MemberName member)
    {
        // Do not use status.clientSecretName, because it could be modified to refer to any Secret.
        var name = cluster.Spec.Issuer(TlsSide.Client).Provided is null
            ? SecretNames.Applications(cluster.Name())
            : SecretNames.Operator(cluster.Name());
        var secret = await kubectl.GetAsync<V1Secret>(name, $"the client certificate in Secret {name} is required");
        try
        {
            var trusted = Pem(CertificateSecret.CAEntry).Certificates();
            var context = Pem(CertificateSecret.CertificateEntry).WithKey(Pem(CertificateSecret.KeyEntry));
            return new(member.Host(cluster.Namespace()), trusted, context);
        }
        catch (PemException error)
        {
            throw new PluginException($"Secret {name} does not contain a valid certificate: {error.Message}");
        }

        PemFile Pem(string entry) => PemFile.FromText(entry, Entry(secret, entry));
    }

    public static string Entry(V1Secret secret, string key) =>
        secret.Data is { } data && data.TryGetValue(key, out var value)
            ? Encoding.UTF8.GetString(value)
            : throw new PluginException($"Secret {secret.Name()} has no key {key}");

    public async Task<Stream> AuthenticateAsync(Stream inner, SslApplicationProtocol protocol, CancellationToken token)
    {
        var stream = new SslStream(inner);
        var options = TlsClient.Options(certificate, () => trusted, Accept);
        options.TargetHost = host;
        options.ApplicationProtocols = [protocol];
        await stream.AuthenticateAsClientAsync(options, token);
        return stream;
    }

    static bool Accept(ServerCertificate server) =>
        server.IsValid
            ? true
            : throw new AuthenticationException(
                server.MatchesHost
                    ? $"untrusted certificate: {server.Chain.Reason}"
                    : $"the server certificate is not valid for {server.Host}"
            );
}
