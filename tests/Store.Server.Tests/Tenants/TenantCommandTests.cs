using Grpc.Core;
using LocalCluster;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Runs <c>store tenant</c> against a real member.</summary>
public sealed class TenantCommandTests(ManagedCluster fixture) : IClassFixture<ManagedCluster>
{
    static CallOptions Options => new(cancellationToken: TestContext.Current.CancellationToken);

    TenantCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task Create_and_update_set_the_limits_users_and_endpoint()
    {
        using var ca = new TestCA("shop");
        var files = fixture.Files;
        files.Write("shop", ca.Sign("shop", null, "shop.example"));

        var created = await fixture.RunAsync(
            "create shop --quota 1.5MiB --max-leases 1 --max-watches 2 --max-connections 3 --write-rate unlimited"
                + $" --add-user a --add-user b --server-name shop.example --server-cert {files["shop.crt"]}"
                + $" --server-key {files["shop.key"]} --client-ca {files.Write("ca.crt", ca.Pem)}"
        );

        Assert.Equal("", created.Succeeded().Error);
        var tenant = await GetAsync("shop");
        var limits = new TenantLimits
        {
            QuotaBytes = 1_536 << 10,
            MaxLeases = 1,
            MaxWatches = 2,
            MaxConnections = 3,
            WriteBytesPerSecond = -1,
        };
        Assert.Equal((limits, ca.Pem), (tenant.Limits, tenant.Endpoint.ClientCaPem.ToStringUtf8()));
        Assert.Equal(["a", "b"], tenant.Users);

        await fixture.RunJsonAsync("update shop --max-leases default --remove-user a --add-user c --remove-endpoint");

        tenant = await GetAsync("shop");
        Assert.Equal(new(limits) { MaxLeases = 0 }, tenant.Limits);
        Assert.Equal(["b", "c"], tenant.Users);
        Assert.Null(tenant.Endpoint);
    }

    [Theory]
    [InlineData("create bad --quota 500MB", "--quota")]
    [InlineData("create bad --max-watches 0", "--max-watches")]
    [InlineData("create bad --server-name bad.example", "--server-cert")]
    [InlineData("create bad --add-user root", "'root'")]
    [InlineData("create bad -o yaml", "yaml")]
    [InlineData("update bad --quota 1MiB", "'bad'")]
    public async Task Bad_input_prints_one_line_that_names_it_and_creates_nothing(string arguments, string named)
    {
        var result = await fixture.RunAsync(arguments);

        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.Contains(named, Assert.Single(result.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
        await AssertFailsAsync(StatusCode.NotFound, () => GetAsync("bad"));
    }

    [Fact]
    public async Task A_quota_below_the_usage_is_accepted_with_a_warning_and_blocks_growth()
    {
        var user = await Cluster.CreateTenantAsync("large");
        await user.PutAsync("old", new('x', 4_000));

        var result = await fixture.RunAsync("update large --quota 1KiB");

        Assert.StartsWith("warning:", result.Succeeded().Error, StringComparison.Ordinal);
        await AssertFailsAsync(StatusCode.ResourceExhausted, () => user.PutAsync("new"));
        await user.Kv.DeleteRangeAsync(new() { Key = AuthEnabledStore.Text("old") }, Options);
        await user.PutAsync("new");
    }

    [Fact]
    public async Task Default_limits_apply_to_existing_tenants_and_overcommitment_is_reported()
    {
        await Cluster.CreateTenantAsync("plain");

        var result = await fixture.RunAsync("configure --quota 2TiB --role-tenants");

        Assert.Contains("1TiB", result.Succeeded().Error, StringComparison.Ordinal);
        Assert.Equal(2L << 40, (await GetAsync("plain")).EffectiveLimits.QuotaBytes);
        var settings = (await fixture.RunJsonAsync("configure --quota default"))["settings"]!;
        Assert.True((bool)settings["role_tenants"]!);
        Assert.Equal(512L << 20, (await GetAsync("plain")).EffectiveLimits.QuotaBytes);
    }

    [Fact]
    public async Task Delete_prompts_if_the_tenant_has_keys_and_returns_when_the_tenant_is_gone()
    {
        var user = await Cluster.CreateTenantAsync("doomed");
        await user.PutAsync("key", "value");

        Assert.Equal(1, (await fixture.RunAsync("delete doomed")).ExitCode);
        Assert.Equal("value", await user.GetAsync("key"));

        (await fixture.RunAsync("delete doomed", input: "y\n")).Succeeded();
        await AssertFailsAsync(StatusCode.NotFound, () => GetAsync("doomed"));
        await AssertFailsAsync(StatusCode.PermissionDenied, () => user.GetAsync("key"));

        await Cluster.Root.Tenants.CreateAsync(new() { Name = "doomed", Users = { "doomed" } }, Options);
        Assert.Null(await user.GetAsync("key"));
        (await fixture.RunAsync("delete doomed")).Succeeded();
    }

    [Fact]
    public async Task List_prints_more_tenants_than_fit_in_one_page()
    {
        var names = Enumerable.Range(1_000, 520).Select(number => $"many-{number}").ToList();
        await Parallel.ForEachAsync(names, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (name, _) =>
            await Cluster.Root.Tenants.CreateAsync(
                new()
                {
                    Name = name,
                    Limits = new() { QuotaBytes = 1 },
                },
                Options
            )
        );

        var listed = (await fixture.RunJsonAsync("list"))["tenants"]!.AsArray().Select(each => (string)each!["name"]!);

        Assert.Equal(names, listed.Where(name => name.StartsWith("many-", StringComparison.Ordinal)));
    }

    static async Task AssertFailsAsync(StatusCode code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);

    async Task<TenantInfo> GetAsync(string name) =>
        (await Cluster.Root.Tenants.GetAsync(new() { Name = name }, Options)).Tenant;
}
