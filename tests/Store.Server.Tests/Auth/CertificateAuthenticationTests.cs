using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>
/// Verifies on a real member that a client without a token is identified by its verified certificate.
/// </summary>
[Tier2]
public sealed class CertificateAuthenticationTests : IDisposable
{
    readonly TestCA ca = new("test-ca");
    readonly CertificateDirectory files = new();

    public CertificateAuthenticationTests()
    {
        files.Write("server", ca.Sign("server"));
        files.Write("ca.crt", ca.Pem);
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_client_cert_auth_the_certificate_identifies_the_user_unless_a_token_is_sent()
    {
        using var rootCertificate = ca.Sign("root");
        using var machineCertificate = ca.Sign("machine");
        using var unknownUserCertificate = ca.Sign("stranger");
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
            "--bcrypt-cost=4",
        ]);
        using var root = Open(store, rootCertificate);
        using var machine = Open(store, machineCertificate);
        using var unknownUser = Open(store, unknownUserCertificate);
        await EnableAsync(new(root));

        await PutAsync(machine, "machine");
        await AssertDeniedAsync(() => PutAsync(machine, "other"));
        await AssertDeniedAsync(() => PutAsync(unknownUser, "machine"));
        await PutAsync(root, "other");
        // A token takes precedence over a certificate, even if the token is invalid.
        var login = await new Auth.AuthClient(machine).AuthenticateAsync(
            new() { Name = "root", Password = "r" },
            cancellationToken: Token
        );
        await PutAsync(machine, "other", new() { { "token", login.Token } });
        await AssertRejectedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", () =>
            PutAsync(machine, "machine", new() { { "token", "void" } })
        );
        // A request that a JSON gateway forwards must not be authenticated with the gateway's own certificate.
        await AssertUserNameEmptyAsync(() => PutAsync(machine, "machine", new() { { "grpcgateway-accept", "*/*" } }));
    }

    [Fact]
    public async Task The_gateway_rejects_a_client_certificate_with_a_common_name_when_authentication_is_on()
    {
        using var rootCertificate = ca.Sign("root");
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
            "--bcrypt-cost=4",
        ]);
        using var root = Open(store, rootCertificate);
        using var http = TlsClientTests.Http(rootCertificate);
        Assert.Equal(200, await GetStatusCodeAsync("/v3/kv/range"));
        await EnableAsync(new(root));
        Assert.Equal(400, await GetStatusCodeAsync("/v3/kv/range"));
        Assert.Equal(400, await GetStatusCodeAsync("/v3beta/kv/range"));
        Assert.Equal(200, await GetStatusCodeAsync("/health"));

        // Requests from the web console pass this check, but have no permissions until the user authenticates with a
        // password.
        using var console = TlsClientTests.Http(rootCertificate);
        console.DefaultRequestHeaders.Add("Sec-Fetch-Site", "same-origin");
        using var range = new StringContent("""{"key":"YQ=="}""");
        using var anonymous = await console.PostAsync(store.ClientUrl + "/v3/kv/range", range, Token);
        Assert.Contains(
            "user name is empty",
            await anonymous.Content.ReadAsStringAsync(Token),
            StringComparison.Ordinal
        );

        async Task<int> GetStatusCodeAsync(string path)
        {
            using var response = await (
                path == "/health"
                    ? http.GetAsync(store.ClientUrl + path, Token)
                    : http.PostAsync(store.ClientUrl + path, new StringContent("""{"key":"YQ=="}"""), Token)
            );
            if ((int)response.StatusCode == 400)
                Assert.Equal(
                    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
                    await response.Content.ReadAsStringAsync(Token)
                );
            return (int)response.StatusCode;
        }
    }

    [Fact]
    public async Task A_trusted_CA_without_client_cert_auth_requires_certificates_but_ignores_their_names()
    {
        using var certificate = ca.Sign("root");
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--trusted-ca-file=" + files["ca.crt"],
            "--bcrypt-cost=4",
        ]);
        using var channel = Open(store, certificate);
        await EnableAsync(new(channel));
        await AssertUserNameEmptyAsync(() => PutAsync(channel, "machine"));
    }

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
    }

    static GrpcChannel Open(MemberProcess store, X509Certificate2 certificate) =>
        GrpcChannel.ForAddress(
            store.ClientUrl,
            new() { HttpClient = TlsClientTests.Http(certificate), DisposeHttpClient = true }
        );

    static async Task EnableAsync(Auth.AuthClient users)
    {
        await users.UserAddAsync(new() { Name = "root", Password = "r" }, cancellationToken: Token);
        await users.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        await users.UserAddAsync(
            new()
            {
                Name = "machine",
                Options = new() { NoPassword = true },
            },
            cancellationToken: Token
        );
        await users.RoleAddAsync(new() { Name = "own" }, cancellationToken: Token);
        await users.RoleGrantPermissionAsync(
            new()
            {
                Name = "own",
                Perm = new() { PermType = Protocol.Authpb.Permission.Types.Type.Readwrite, Key = Text("machine") },
            },
            cancellationToken: Token
        );
        await users.UserGrantRoleAsync(new() { User = "machine", Role = "own" }, cancellationToken: Token);
        await users.AuthEnableAsync(new(), cancellationToken: Token);
    }

    static async Task PutAsync(GrpcChannel channel, string key, Metadata? metadata = null) =>
        await new KV.KVClient(channel).PutAsync(new() { Key = Text(key) }, metadata ?? [], cancellationToken: Token);
}
