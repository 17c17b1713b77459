using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the tenant management API of a real member.</summary>
public sealed class TenantManagementTests(ManagedCluster fixture) : IClassFixture<ManagedCluster>
{
    static CallOptions Options => new(cancellationToken: TestContext.Current.CancellationToken);

    TenantCluster Cluster => fixture.Cluster;

    TenantService.TenantServiceClient Tenants => Cluster.Root.Tenants;

    [Fact]
    public async Task An_update_changes_only_the_limits_that_it_sets_and_zero_selects_the_default()
    {
        await Cluster.CreateTenantAsync(
            "limits",
            new()
            {
                QuotaBytes = 1_000,
                MaxLeases = 5,
                MaxWatches = 6,
            }
        );

        var change = new TenantLimits { MaxLeases = 0, MaxWatches = -1 };
        var updated = await Tenants.UpdateAsync(new() { Name = "limits", Limits = change }, Options);

        var limits = updated.Tenant.EffectiveLimits;
        Assert.Equal((1_000, 10_000, -1), (limits.QuotaBytes, limits.MaxLeases, limits.MaxWatches));
    }

    [Fact]
    public async Task Invalid_names_limits_and_users_are_rejected_without_any_change()
    {
        await Cluster.CreateTenantAsync("taken");
        (StatusCode, TenantCreateRequest)[] cases =
        [
            (StatusCode.InvalidArgument, new()),
            (StatusCode.InvalidArgument, new() { Name = "a/b" }),
            (StatusCode.InvalidArgument, new() { Name = new('a', 321) }),
            (StatusCode.AlreadyExists, new() { Name = "taken", Users = { "new" } }),
            (
                StatusCode.InvalidArgument,
                new()
                {
                    Name = "new",
                    Limits = new() { MaxLeases = -2 },
                }
            ),
            (StatusCode.InvalidArgument, new() { Name = "new", Owner = new('a', 2_000) }),
            (StatusCode.InvalidArgument, new() { Name = "new", Users = { "new", "" } }),
            (StatusCode.InvalidArgument, new() { Name = "new", Users = { Enumerable.Repeat("new", 101) } }),
        ];
        foreach (var (code, request) in cases)
            await AssertRejectedAsync(code, "", () => Tenants.CreateAsync(request, Options).ResponseAsync);
    }

    [Fact]
    public async Task A_user_cannot_join_a_second_tenant_or_be_root_and_the_error_names_the_conflict()
    {
        await Cluster.CreateTenantAsync("first");
        await Cluster.CreateTenantAsync("second");
        await Tenants.UpdateAsync(new() { Name = "first", AddUsers = { "ada" } }, Options);
        const StatusCode Code = StatusCode.FailedPrecondition;

        await AssertRejectedAsync(Code, "'ada' 'first'", () =>
            Tenants.CreateAsync(new() { Name = "third", Users = { "new", "ada" } }, Options).ResponseAsync
        );
        await AssertRejectedAsync(Code, "'ada' 'first'", () =>
            Tenants.UpdateAsync(new() { Name = "second", AddUsers = { "second", "ada" } }, Options).ResponseAsync
        );
        await AssertRejectedAsync(Code, "'ada' 'first'", () =>
            Cluster
                .Root.Auth.UserGrantRoleAsync(new() { User = "ada", Role = "store:tenant:second" }, Options)
                .ResponseAsync
        );
        await AssertRejectedAsync(Code, "'ada' 'second'", () =>
            Tenants.UpdateAsync(new() { Name = "second", RemoveUsers = { "ada" } }, Options).ResponseAsync
        );
        await AssertRejectedAsync(Code, "'root'", () =>
            Tenants.UpdateAsync(new() { Name = "second", AddUsers = { "root" } }, Options).ResponseAsync
        );
    }

    [Fact]
    public async Task Overlapping_prefixes_are_rejected_and_the_error_names_both()
    {
        await Cluster.CreateRoleTenantAsync("outer");
        await Cluster.Root.Auth.RoleAddAsync(new() { Name = "inner" }, Options);
        const string Both = "'/outer/' '/outer/inner/'";

        await AssertRejectedAsync(StatusCode.FailedPrecondition, Both, () =>
            Cluster.GrantPrefixAsync("inner", "/outer/inner/")
        );

        await Tenants.ConfigureAsync(new() { Settings = new() { RoleTenants = false } }, Options);
        await Cluster.GrantPrefixAsync("inner", "/outer/inner/");
        await AssertRejectedAsync(StatusCode.FailedPrecondition, Both, () =>
            Tenants.ConfigureAsync(new() { Settings = new() { RoleTenants = true } }, Options).ResponseAsync
        );
    }

    [Fact]
    public async Task An_endpoint_that_members_could_not_serve_is_rejected()
    {
        using var ca = new TestCA("endpoint");
        var (valid, other) = (Endpoint(ca, "valid.example"), Endpoint(ca, "other.example"));
        await Tenants.CreateAsync(new() { Name = "other", Endpoint = other }, Options);
        var garbage = ByteString.CopyFromUtf8("garbage");
        TenantEndpoint[] invalid =
        [
            new(valid) { KeyPem = other.KeyPem },
            new(valid) { KeyPem = ByteString.Empty },
            new(valid) { CertificatePem = garbage },
            new(valid) { ClientCaPem = garbage },
            new(valid) { ClientCaPem = Repeat(valid.ClientCaPem, 100) },
            new(valid) { CertificatePem = ByteString.CopyFrom([.. valid.CertificatePem, .. valid.KeyPem]) },
            new(valid) { ServerNames = { "not-in-certificate.example" } },
            new(valid) { ServerNames = { "VALID.example" } },
            new() { CertificatePem = valid.CertificatePem, KeyPem = valid.KeyPem },
            Endpoint(ca, "10.0.0.1"),
            Endpoint(ca, "*.example"),
        ];

        foreach (var endpoint in invalid)
            await AssertRejectedAsync(StatusCode.InvalidArgument, "", () => CreateAsync(endpoint));
        await AssertRejectedAsync(StatusCode.FailedPrecondition, "'other.example' 'other'", () => CreateAsync(other));
        await CreateAsync(valid);

        Task CreateAsync(TenantEndpoint endpoint) =>
            Tenants.CreateAsync(new() { Name = "endpoint", Endpoint = endpoint }, Options).ResponseAsync;

        static ByteString Repeat(ByteString pem, int count) =>
            ByteString.CopyFrom([.. Enumerable.Repeat(pem, count).SelectMany(bytes => bytes)]);
    }

    [Fact]
    public async Task The_audit_log_names_the_users_but_neither_it_nor_a_response_contains_the_private_key()
    {
        using var ca = new TestCA("secret");
        var endpoint = Endpoint(ca, "secret.example");
        endpoint.Issuer = ByteString.CopyFromUtf8("the private key of the CA");
        var request = new TenantCreateRequest
        {
            Name = "secret",
            Users = { "audited" },
            Endpoint = endpoint,
        };

        var created = await Tenants.CreateAsync(request, Options);

        Assert.Equal(new(endpoint) { KeyPem = ByteString.Empty, Issuer = ByteString.Empty }, created.Tenant.Endpoint);
        Assert.Equal(created.Tenant, await GetAsync("secret"));
        var withIssuer = await Tenants.GetAsync(new() { Name = "secret", WithIssuer = true }, Options);
        Assert.Equal(new(endpoint) { KeyPem = ByteString.Empty }, withIssuer.Tenant.Endpoint);
        var listed = (await Tenants.ListAsync(new(), Options)).Tenants.Single(tenant => tenant.Name == "secret");
        Assert.Equal(new() { ServerNames = { "secret.example" } }, listed.Endpoint);
        var line = (
            await Wait.ForAsync(
                () => Task.FromResult(File.ReadLines(fixture.Files["audit.log"]).FirstOrDefault(IsCreation)),
                found => found is not null
            )
        )!;
        var audited = System.Text.Json.Nodes.JsonNode.Parse(line)!;
        Assert.Equal("audited", (string?)audited["users"]![0]);
        Assert.DoesNotContain(endpoint.KeyPem.ToBase64()[..30], line, StringComparison.Ordinal);
        Assert.DoesNotContain("issuer", line, StringComparison.Ordinal);

        static bool IsCreation(string line) =>
            line.Contains("secret.example", StringComparison.Ordinal) && line.EndsWith('}');
    }

    [Fact]
    public async Task Pages_of_the_list_contain_every_tenant_once_in_name_order()
    {
        foreach (var name in new[] { "page-b", "page-C", "page-a" })
            await Tenants.CreateAsync(new() { Name = name }, Options);
        var all = await Tenants.ListAsync(new(), Options);

        var names = new List<string>();
        for (var more = true; more; )
        {
            var page = await Tenants.ListAsync(new() { After = names.LastOrDefault(""), Limit = 2 }, Options);
            Assert.InRange(page.Tenants.Count, 1, 2);
            Assert.Equal(all.CommittedBytes, page.CommittedBytes);
            names.AddRange(page.Tenants.Select(tenant => tenant.Name));
            more = page.More;
        }

        Assert.Equal(all.Tenants.Select(tenant => tenant.Name).Order(StringComparer.Ordinal), names);
    }

    [Fact]
    public async Task Deleting_a_tenant_that_has_keys_requires_confirmation()
    {
        await (await Cluster.CreateTenantAsync("full")).PutAsync("key");

        await AssertRejectedAsync(StatusCode.FailedPrecondition, "'full'", () =>
            Tenants.DeleteAsync(new() { Name = "full" }, Options).ResponseAsync
        );
    }

    static TenantEndpoint Endpoint(TestCA ca, string name)
    {
        using var certificate = ca.Sign(name, null, name);
        return new()
        {
            ServerNames = { name },
            CertificatePem = ByteString.CopyFromUtf8(certificate.ExportCertificatePem() + "\n"),
            KeyPem = ByteString.CopyFromUtf8(certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
            ClientCaPem = ByteString.CopyFromUtf8(ca.Pem),
        };
    }

    async Task<TenantInfo> GetAsync(string name) => (await Tenants.GetAsync(new() { Name = name }, Options)).Tenant;

    /// <summary>Asserts that a call fails and that tenants, users and roles are unchanged.</summary>
    /// <param name="names">The names that the error must contain, separated by spaces.</param>
    async Task AssertRejectedAsync(StatusCode code, string names, Func<Task> call)
    {
        var before = await StateAsync();
        var status = (await Assert.ThrowsAsync<RpcException>(call)).Status;
        Assert.True(status.StatusCode == code, $"{status}");
        Assert.All(names.Split(' '), name => Assert.Contains(name, status.Detail, StringComparison.Ordinal));
        Assert.Equal(before, await StateAsync());

        async Task<(ulong, TenantListResponse)> StateAsync() =>
            (
                (await Cluster.Root.Auth.AuthStatusAsync(new(), Options)).AuthRevision,
                await Tenants.ListAsync(new(), Options)
            );
    }
}
