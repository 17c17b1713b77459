using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Links;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the endpoints of tenants on a member whose own listener requires client certificates.</summary>
[Tier2]
public sealed class TenantEndpointTests(TenantEndpointTests.Fixture fixture)
    : IClassFixture<TenantEndpointTests.Fixture>,
        IDisposable
{
    static readonly PutRequest Put = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") };

    readonly TenantCluster cluster = fixture.Cluster;
    readonly TestCA ca = new("tenant");
    readonly List<IDisposable> clients = [];

    static CancellationToken Canceled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_certificate_from_the_tenant_CA_authenticates_only_users_of_that_tenant()
    {
        var own = await CreateAsync("shop", ca.Pem);
        await cluster.CreateTenantAsync("neighbor");

        Assert.Equal(StatusCode.OK, await PutAsync(Connect("shop.test", ca.SignClient("shop"))));
        Assert.Equal("v", await own.GetAsync("k"));
        foreach (var user in new[] { "root", "neighbor", "unknown" })
            Assert.Equal(StatusCode.PermissionDenied, await PutAsync(Connect("shop.test", ca.SignClient(user))));
        Assert.Null(await cluster.Root.GetAsync("k"));
    }

    [Fact]
    public async Task Each_CA_is_trusted_only_under_its_own_server_names()
    {
        await CreateAsync("blog", ca.Pem);
        var files = cluster.Members.Certificates!.Files;
        using var fromCluster = X509Certificate2.CreateFromPemFile(files["blog.crt"], files["blog.key"]);

        Assert.True(await IsServedAsync(Handler(ca.SignClient("blog")), "blog.test"));
        Assert.False(await IsServedAsync(Handler(fromCluster), "blog.test"));
        Assert.False(await IsServedAsync(Handler(certificate: null), "blog.test"));
        var clusterCAs = new X509Certificate2Collection();
        clusterCAs.ImportFromPemFile(files["clients-ca.crt"]);
        Assert.True(await IsServedAsync(Handler(fromCluster, clusterCAs[0]), "localhost"));
        Assert.False(await IsServedAsync(Handler(ca.SignClient("root"), clusterCAs[0]), "localhost"));
    }

    [Fact]
    public async Task An_endpoint_without_a_client_CA_serves_only_the_passwords_and_tokens_of_its_tenant()
    {
        var own = await CreateAsync("wiki", clientCA: "");
        var channel = Connect("wiki.test", certificate: null);
        var rootToken = await AuthenticateAsync(cluster.Root.Invoker, "root");
        var token = await AuthenticateAsync(channel.CreateCallInvoker(), "wiki");

        Assert.Equal(StatusCode.InvalidArgument, await PutAsync(channel));
        Assert.Equal(StatusCode.PermissionDenied, await PutAsync(channel, rootToken));
        Assert.Equal(StatusCode.OK, await PutAsync(channel, token));
        Assert.Equal("v", await own.GetAsync("k"));
        var login = await Assert.ThrowsAsync<RpcException>(() =>
            AuthenticateAsync(channel.CreateCallInvoker(), "root")
        );
        Assert.Equal(StatusCode.InvalidArgument, login.StatusCode);

        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Post, "/v3/kv/range", token));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Post, "/v3/kv/range", rootToken));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(HttpMethod.Get, "/metrics", rootToken));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(HttpMethod.Get, "/debug/vars", rootToken));

        async Task<HttpStatusCode> SendAsync(HttpMethod method, string path, string authorization)
        {
            using var http = new HttpClient(Handler(certificate: null));
            using var request = new HttpRequestMessage(method, "https://wiki.test" + path);
            request.Content = new StringContent("""{"key":"aw=="}""");
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
            using var response = await http.SendAsync(request, Canceled);
            return response.StatusCode;
        }
    }

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(5_000, false)]
    public async Task The_size_of_a_client_certificate_is_limited(int names, bool isServed)
    {
        var tenant = $"large{names}";
        await CreateAsync(tenant, ca.Pem);
        using var certificate = ca.Sign(tenant, hosts: [.. Enumerable.Range(0, names).Select(name => $"host{name}")]);

        Assert.Equal(isServed, await IsServedAsync(Handler(certificate), $"{tenant}.test"));
    }

    [Fact]
    public async Task A_changed_endpoint_applies_to_the_next_handshake()
    {
        await CreateAsync("mail", ca.Pem);
        Assert.True(await IsServedAsync(Handler(ca.SignClient("mail")), "mail.test"));
        using var next = new TestCA("next");
        await SetEndpointAsync("mail", next, next.Pem);

        Assert.True(await IsServedAsync(Handler(next.SignClient("mail"), next.Certificate), "mail.test"));
        Assert.False(await IsServedAsync(Handler(ca.SignClient("mail"), next.Certificate), "mail.test"));
    }

    [Theory]
    [InlineData("ca-replaced")]
    [InlineData("ca-removed")]
    [InlineData("endpoint-removed")]
    public async Task Connections_and_their_streams_end_when_their_CA_is_no_longer_trusted(string name)
    {
        await CreateAsync(name, ca.Pem);
        var channel = Connect(name + ".test", ca.SignClient(name));
        using var watch = await WatchAsync(channel);
        using var next = new TestCA("tenant");
        var endpoint =
            name == "endpoint-removed" ? new() : EndpointOf(name + ".test", ca, name == "ca-replaced" ? next.Pem : "");

        await cluster.Root.Tenants.UpdateAsync(new() { Name = name, Endpoint = endpoint }, cancellationToken: Canceled);

        await AssertAbortedAsync(watch);
        Assert.NotEqual(StatusCode.OK, await PutAsync(channel));
    }

    [Fact]
    public async Task A_connection_without_a_certificate_ends_when_one_becomes_required()
    {
        await CreateAsync("stricter", clientCA: "");
        var channel = Connect("stricter.test", certificate: null);
        var token = await AuthenticateAsync(channel.CreateCallInvoker(), "stricter");
        using var watch = await WatchAsync(channel, [new("token", token)]);

        await SetEndpointAsync("stricter", ca, ca.Pem);

        await AssertAbortedAsync(watch);
    }

    [Fact]
    public async Task A_client_cannot_save_a_handshake_for_after_its_CA_has_been_replaced()
    {
        await CreateAsync("patient", ca.Pem);
        using var next = new TestCA("next");
        using var handler = Handler(ca.SignClient("patient"));
        handler.PlaintextStreamFilter = async (context, _) =>
        {
            await SetEndpointAsync("patient", ca, next.Pem);
            return context.PlaintextStream;
        };
        using var channel = GrpcChannel.ForAddress("https://patient.test", new() { HttpHandler = handler });

        Assert.NotEqual(StatusCode.OK, await PutAsync(channel));
    }

    [Fact]
    public async Task A_renewal_and_changes_to_other_CAs_do_not_disrupt_a_stream()
    {
        using var other = new TestCA("other");
        var own = await CreateAsync("rotated", ca.Pem);
        using var kept = await WatchAsync(Connect("rotated.test", ca.SignClient("rotated")));

        await SetEndpointAsync("rotated", ca, ca.Pem);
        await SetEndpointAsync("rotated", ca, other.Pem + ca.Pem);
        using var ended = await WatchAsync(Connect("rotated.test", other.SignClient("rotated")));
        await SetEndpointAsync("rotated", ca, ca.Pem);

        await AssertAbortedAsync(ended);
        await own.PutAsync("k");
        Assert.True(await kept.ResponseStream.MoveNext(Canceled));
        Assert.Single(kept.ResponseStream.Current.Events);
    }

    [Fact]
    public async Task A_connection_does_not_follow_its_user_to_another_tenant()
    {
        await CreateAsync("old", ca.Pem);
        var channel = Connect("old.test", ca.SignClient("old"));
        Assert.Equal(StatusCode.OK, await PutAsync(channel));
        await cluster.Root.Tenants.UpdateAsync(
            new() { Name = "old", RemoveUsers = { "old" } },
            cancellationToken: Canceled
        );
        await cluster.Root.Tenants.CreateAsync(
            new()
            {
                Name = "new",
                Users = { "old" },
                ReuseCredentials = true,
            },
            cancellationToken: Canceled
        );

        Assert.Equal(StatusCode.PermissionDenied, await PutAsync(channel));
    }

    [Fact]
    public async Task An_idle_connection_is_closed_when_the_copy_of_a_moved_tenant_is_deleted()
    {
        await CreateAsync("gone", ca.Pem);
        var channel = Connect("gone.test", ca.SignClient("gone"));
        Assert.Equal(StatusCode.OK, await PutAsync(channel));
        var source = new ReplicationSource.ReplicationSourceClient(cluster.Root.Invoker);
        var grant = new AuthorizeMoveRequest
        {
            Tenant = "gone",
            KeyHash = ByteString.CopyFrom(SHA256.HashData("key"u8)),
        };
        var links = new ReplicationService.ReplicationServiceClient(cluster.Root.Invoker);
        var identity = Lineage.IdentityOf(await links.AuthorizeMoveAsync(grant, cancellationToken: Canceled));
        var attempt = new Attempt { Link = 1, Number = 1 };
        await source.FenceAsync(
            new() { Identity = identity, Attempt = attempt },
            new Metadata { { "replication-key", "key" }, { "replication-tenant", $"{identity.Tenant}" } },
            cancellationToken: Canceled
        );

        await cluster.Root.Tenants.DeleteAsync(new() { Name = "gone", WithData = true }, cancellationToken: Canceled);

        await Wait.ForAsync(
            () => cluster.Root.Tenants.ListAsync(new(), cancellationToken: Canceled).ResponseAsync,
            list => list.Tenants.All(tenant => tenant.Name != "gone"),
            TimeSpan.FromMinutes(1)
        );
        // The old connection is denied, whereas a new one fails in the handshake.
        await Wait.ForAsync(
            () => PutAsync(channel),
            code => code != StatusCode.PermissionDenied,
            TimeSpan.FromMinutes(1)
        );
    }

    [Fact]
    public async Task A_command_without_a_client_certificate_names_the_missing_flags()
    {
        var flags = cluster.Root.Flags.Where(flag => flag.Split('=')[0] is not ("--cert" or "--key"));

        var result = await ManagedCluster.RunStoreAsync(["tenant", "list", .. flags]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("--cert and --key", result.Error, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        clients.ForEach(client => client.Dispose());
        ca.Dispose();
    }

    internal static TenantEndpoint EndpointOf(string serverName, TestCA issuer, string clientCA)
    {
        using var certificate = issuer.Sign("server", null, serverName);
        using var key = certificate.GetECDsaPrivateKey()!;
        return new()
        {
            ServerNames = { serverName },
            CertificatePem = ByteString.CopyFromUtf8(certificate.ExportCertificatePem()),
            KeyPem = ByteString.CopyFromUtf8(key.ExportPkcs8PrivateKeyPem()),
            ClientCaPem = ByteString.CopyFromUtf8(clientCA),
        };
    }

    /// <summary>Creates a tenant with the endpoint NAME.test. The client uses the cluster's own endpoint.</summary>
    async Task<UserClient> CreateAsync(string name, string clientCA)
    {
        var client = await cluster.CreateTenantAsync(name);
        await SetEndpointAsync(name, ca, clientCA);
        return client;
    }

    async Task SetEndpointAsync(string name, TestCA issuer, string clientCA) =>
        await cluster.Root.Tenants.UpdateAsync(
            new() { Name = name, Endpoint = EndpointOf(name + ".test", issuer, clientCA) },
            cancellationToken: Canceled
        );

    GrpcChannel Connect(string serverName, X509Certificate2? certificate)
    {
        var channel = GrpcChannel.ForAddress(
            "https://" + serverName,
            new() { HttpHandler = Handler(certificate), DisposeHttpClient = true }
        );
        clients.Add(channel);
        return channel;
    }

    /// <summary>Connects to the member under any host name, and trusts only one CA.</summary>
    SocketsHttpHandler Handler(X509Certificate2? certificate, X509Certificate2? trusted = null) =>
        new()
        {
            UseProxy = false,
            SslOptions = new SslClientAuthenticationOptions
            {
                AllowTlsResume = false,
                LocalCertificateSelectionCallback = certificate is null ? null : (_, _, _, _, _) => certificate,
                CertificateChainPolicy = Store.Tls.ChainValidator.Policy([trusted ?? ca.Certificate]),
            },
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(IPAddress.Loopback, cluster.Members[0].ClientPort, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };

    static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(
        GrpcChannel channel,
        Metadata? headers = null
    )
    {
        var watch = new Watch.WatchClient(channel).Watch(headers, DateTime.UtcNow.AddMinutes(1), Canceled);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Put.Key } }, Canceled);
        await watch.ResponseStream.MoveNext(Canceled);
        Assert.False(watch.ResponseStream.Current.Canceled);
        return watch;
    }

    static async Task AssertAbortedAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(Canceled));
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
    }

    static async Task<bool> IsServedAsync(SocketsHttpHandler handler, string serverName)
    {
        using var http = new HttpClient(handler);
        return await Record.ExceptionAsync(() => http.GetStringAsync($"https://{serverName}/version", Canceled))
            is null;
    }

    static async Task<string> AuthenticateAsync(CallInvoker invoker, string user)
    {
        var request = new AuthenticateRequest { Name = user, Password = TenantCluster.PasswordOf(user) };
        return (await new Auth.AuthClient(invoker).AuthenticateAsync(request, cancellationToken: Canceled)).Token;
    }

    static async Task<StatusCode> PutAsync(GrpcChannel channel, string? token = null)
    {
        Metadata headers = token is null ? [] : [new("token", token)];
        using var call = new KV.KVClient(channel).PutAsync(Put, headers, cancellationToken: Canceled);
        await Record.ExceptionAsync(() => call.ResponseAsync);
        return call.GetStatus().StatusCode;
    }

    public sealed class Fixture : IAsyncLifetime
    {
        public TenantCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Cluster = await TenantCluster.StartAsync(
                1,
                tls: true,
                CancellationToken.None,
                "--host-whitelist=localhost"
            );

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
