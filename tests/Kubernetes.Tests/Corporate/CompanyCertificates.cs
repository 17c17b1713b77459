using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Kubernetes.Tests;

/// <summary>The Secrets of a StoreCluster whose certificates come from a company's intermediate CAs.</summary>
sealed record CompanyCertificates(string Cluster, string Namespace = "default")
{
    public string Peers => $"{Cluster}-peer-certificate";

    public string Members => $"{Cluster}-member-certificate";

    /// <summary>The value of <c>spec.tls</c>, as YAML in flow style.</summary>
    public string Spec => $"{{client: {Provided(Members)}, peer: {Provided(Peers)}}}";

    /// <summary>The same for a cluster with tenants, whose client certificates the operator must issue.</summary>
    public string PeerSpec => $"{{peer: {Provided(Peers)}}}";

    /// <summary>Writes both Secrets, each from a new root.</summary>
    public async Task ProvideAsync()
    {
        foreach (var secret in new[] { Peers, Members })
        {
            using var root = new TestCA($"{secret} root");
            await ProvideAsync(secret, root);
        }
    }

    /// <summary>Writes a Secret with a certificate from an intermediate CA, and only the root in ca.crt.</summary>
    public async Task ProvideAsync(string secret, TestCA root)
    {
        using var intermediate = new TestCA($"{secret} issuer", root);
        string[] hosts = [$"{Cluster}.{Namespace}.svc", $"*.{Cluster}-peers.{Namespace}.svc"];
        using var leaf = intermediate.Sign("members", TimeSpan.FromDays(28), hosts);
        using var key = leaf.GetECDsaPrivateKey()!;
        var entries = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["tls.crt"] = $"{leaf.ExportCertificatePem()}\n{intermediate.Pem}",
            ["tls.key"] = key.ExportPkcs8PrivateKeyPem(),
            ["ca.crt"] = root.Pem,
        };
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: {{secret}}, namespace: {{Namespace}} }
            stringData: {{JsonSerializer.Serialize(entries)}}
            """
        );
    }

    public Task DeleteAsync() =>
        Kubectl.RunAsync("delete", "secret", Peers, Members, "-n", Namespace, "--ignore-not-found");

    static string Provided(string secret) => $$"""{issuer: {provided: {memberSecretRef: {name: {{secret}} } } } }""";
}
