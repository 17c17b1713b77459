using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Http;
using Store.Backup.Monitoring;
using Store.Backup.Startup;
using Store.Client;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Tests access control for requests to the agent. With TLS, the caller must present a client certificate, and
/// plaintext requests are denied. Without TLS, the caller needs the agent's token.
/// </summary>
[Tier2]
public sealed class AccessControlTests : IDisposable
{
    static readonly MemberOptions Anonymous = new(new Uri("http://127.0.0.1:2379"));

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-control-");
    readonly ClusterCertificates certificates = new();

    [Fact]
    public async Task With_TLS_a_full_backup_request_requires_a_client_certificate()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var control = $"https://127.0.0.1:{Ports.Allocate()}";
        await using var agent = StartAgent($"--listen-control-urls={control}");
        await agent.WaitAsync("the agent is serving", _ => true, cancellationToken);

        Assert.Equal(403, await agent.PostAsync("/full?after=", null, cancellationToken));
        Assert.Equal(202, await PostAsync(control, "client", cancellationToken));
        await Assert.ThrowsAsync<HttpRequestException>(() => PostAsync(control, null, cancellationToken));
        await Assert.ThrowsAsync<HttpRequestException>(() => PostAsync(control, "peer", cancellationToken));
        Assert.Equal("{\"health\":\"true\"}", await agent.GetAsync("/health", cancellationToken));

        // Simulate a Secret that is replaced while the agent is running.
        certificates.AddNewCAs();
        certificates.Reissue();
        certificates.RemoveOldCAs();
        Assert.Equal(202, await PostAsync(control, "client", cancellationToken));
    }

    [Fact]
    public async Task An_agent_with_certificates_denies_requests_if_it_has_no_control_endpoint()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var agent = StartAgent();
        await agent.WaitAsync("the agent is serving", _ => true, cancellationToken);
        Assert.Equal(403, await agent.PostAsync("/full?after=", null, cancellationToken));
    }

    [Theory]
    [InlineData("http://127.0.0.1:2386")]
    [InlineData("https://localhost:2386")]
    public async Task An_invalid_control_URL_is_rejected(string url)
    {
        var result = await Shell.RunAsync(
            Binaries.Store,
            [
                "agent",
                $"--location={directory.FullName}",
                $"--scratch-dir={Path.Combine(directory.FullName, "scratch")}",
                $"--listen-metrics-urls=http://127.0.0.1:{Ports.Allocate()}",
                $"--listen-control-urls={url}",
                .. Certificates,
            ],
            null,
            TimeSpan.FromSeconds(30),
            cancellationToken: TestContext.Current.CancellationToken
        );
        Assert.Matches($"--listen-control-urls .*https.*{url}", result.Error);
    }

    /// <summary>
    /// Clients that are only allowed to read metrics connect to the same port. The <c>after</c> parameter is required,
    /// because otherwise any existing full backup would satisfy the request.
    /// </summary>
    [Theory]
    [InlineData(null, "?after=", 401)]
    [InlineData("guess", "?after=", 401)]
    [InlineData("token", "?after=", 202)]
    [InlineData("token", "", 400)]
    public async Task Without_TLS_a_full_backup_request_requires_the_token(string? clientToken, string query, int code)
    {
        var http = new DefaultHttpContext();
        http.Request.QueryString = new(query);
        if (clientToken is not null)
        {
            var proof = HMACSHA256.HashData(Encoding.UTF8.GetBytes(clientToken), "full after "u8);
            http.Request.Headers.Authorization = $"HMAC {Convert.ToHexStringLower(proof)}";
        }

        await FullBackupEndpoint.HandleAsync(http, new AgentState(), Anonymous, token: "token");
        Assert.Equal(code, http.Response.StatusCode);
    }

    [Fact]
    public async Task A_password_from_the_command_line_also_protects_a_full_backup_request()
    {
        var http = new DefaultHttpContext();
        http.Request.QueryString = new("?after=");
        var member = Anonymous with { User = "agent", Password = "secret" };
        await FullBackupEndpoint.HandleAsync(http, new AgentState(), member);
        Assert.Equal(StatusCodes.Status401Unauthorized, http.Response.StatusCode);
    }

    public void Dispose()
    {
        certificates.Dispose();
        directory.Delete(recursive: true);
    }

    string[] Certificates =>
        [
            $"--cacert={certificates.Files["clients-ca.crt"]}",
            $"--cert={certificates.Files["server.crt"]}",
            $"--key={certificates.Files["server.key"]}",
        ];

    /// <summary>
    /// Starts an agent whose member is not running. The agent's endpoints do not depend on the member.
    /// </summary>
    AgentUnderTest StartAgent(params string[] flags) =>
        new(
            $"https://127.0.0.1:{Ports.Allocate()}",
            directory.FullName,
            Path.Combine(directory.FullName, "scratch"),
            [.. Certificates, .. flags]
        );

    /// <summary>Requests a full backup from the control endpoint and returns the HTTP status code.</summary>
    /// <param name="clientCertificate">
    /// The base name of the client certificate file, or <c>null</c> to present no certificate.
    /// </param>
    async Task<int> PostAsync(string control, string? clientCertificate, CancellationToken cancellationToken)
    {
        using var handler = new SocketsHttpHandler();
        var trustedCAs = new X509Certificate2Collection();
        trustedCAs.ImportFromPemFile(certificates.Files["clients-ca.crt"]);
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.AddRange(trustedCAs);
        if (clientCertificate is not null)
            handler.SslOptions.ClientCertificates =
            [
                X509Certificate2.CreateFromPemFile(
                    certificates.Files[$"{clientCertificate}.crt"],
                    certificates.Files[$"{clientCertificate}.key"]
                ),
            ];
        using var http = new HttpClient(handler);
        using var response = await http.PostAsync(new Uri($"{control}/full?after="), null, cancellationToken);
        return (int)response.StatusCode;
    }
}
