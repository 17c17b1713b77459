using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Store.Kubernetes.Api;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests which Kubernetes API servers receive the credentials of a kubeconfig.</summary>
public sealed class ApiServerTrustTests : IDisposable
{
    readonly TestCA ca = new("kubernetes");
    readonly TestCA other = new("other");
    readonly CertificateDirectory files = new();

    [Theory]
    [InlineData("127.0.0.1", "", true)]
    [InlineData("node.example", "", false)]
    [InlineData("api.example", "tls-server-name: api.example", true)]
    [InlineData("127.0.0.1", "tls-server-name: api.example", false)]
    [InlineData("node.example", "insecure-skip-tls-verify: true", true)]
    public async Task The_certificate_must_name_the_API_server(string host, string setting, bool isAccepted)
    {
        using var certificate = ca.Sign("server", validFor: null, host);

        Assert.Equal(isAccepted, await ConnectsAsync(certificate, $"{Inline(ca.Pem)}, {setting}"));
    }

    [Fact]
    public async Task Only_the_CAs_of_the_kubeconfig_are_trusted()
    {
        using var certificate = ca.Sign("server");

        Assert.False(await ConnectsAsync(certificate, Inline(other.Pem)));
        Assert.False(await ConnectsAsync(certificate, settings: ""));
        Assert.True(await ConnectsAsync(certificate, Inline(other.Pem + ca.Pem)));
        Assert.True(
            await ConnectsAsync(certificate, $"certificate-authority: {files.Write("ca.crt", other.Pem + ca.Pem)}")
        );
    }

    public void Dispose()
    {
        files.Dispose();
        other.Dispose();
        ca.Dispose();
    }

    static string Inline(string pem) =>
        $"certificate-authority-data: {Convert.ToBase64String(Encoding.ASCII.GetBytes(pem))}";

    async Task<bool> ConnectsAsync(X509Certificate2 certificate, string settings)
    {
        await using var server = new CannedServer("200 OK") { Certificate = certificate };
        var kubeconfig = $$$"""
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test}}]
            clusters: [{name: test, cluster: {server: "{{{server.Url}}}", {{{settings}}} }}]
            users: [{name: test, user: {token: test}}]
            """;
        using var api = ApiServer.Open(files.Write("kubeconfig", kubeconfig));
        var response = await api.GetAsync("/version", TestContext.Current.CancellationToken);
        Assert.Equal(response.Status == HttpStatusCode.OK, !server.Requests.IsEmpty);
        return !server.Requests.IsEmpty;
    }
}
