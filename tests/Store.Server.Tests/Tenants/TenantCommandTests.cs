using System.Text.RegularExpressions;
using Grpc.Core;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Runs <c>store tenant</c> against a real member.</summary>
[Tier2]
public sealed partial class TenantCommandTests(ManagedCluster fixture) : IClassFixture<ManagedCluster>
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

    [Fact]
    public async Task The_user_of_a_deleted_tenant_joins_another_only_on_explicit_request()
    {
        await fixture.RunJsonAsync("create former --add-user inherited");
        await fixture.RunJsonAsync("delete former");

        var rejected = await fixture.RunAsync("create heir --add-user inherited");

        Assert.Equal(1, rejected.ExitCode);
        Assert.Contains("'former'", rejected.Error, StringComparison.Ordinal);
        await fixture.RunJsonAsync("create heir --add-user inherited --reuse-credentials");
    }

    [Fact]
    public async Task Renewing_a_certificate_keeps_the_server_names_and_the_client_CA()
    {
        using var ca = new TestCA("renewed");
        var files = fixture.Files;
        var pair = $"--server-cert {files["renewed.crt"]} --server-key {files["renewed.key"]}";
        files.Write("renewed", ca.Sign("first", null, "renewed.example"));
        await fixture.RunJsonAsync(
            $"create renewed --server-name renewed.example {pair} --client-ca {files.Write("renewed-ca.crt", ca.Pem)}"
        );
        var first = (await GetAsync("renewed")).Endpoint;
        files.Write("renewed", ca.Sign("second", null, "renewed.example"));

        await fixture.RunJsonAsync($"update renewed {pair}");

        var second = (await GetAsync("renewed")).Endpoint;
        Assert.NotEqual(first.CertificatePem, second.CertificatePem);
        Assert.Equal(new(first) { CertificatePem = second.CertificatePem }, second);

        await fixture.RunJsonAsync($"update renewed {pair} --remove-client-ca");
        Assert.Empty((await GetAsync("renewed")).Endpoint.ClientCaPem);
    }

    [Fact]
    public async Task An_import_with_an_implausible_revision_requires_a_higher_limit()
    {
        const long Revision = 2 * State.Mvcc.RevisionLimits.DefaultMaxSource;
        await Cluster.CreateTenantAsync("bumped");
        await AssertFailsAsync(StatusCode.FailedPrecondition, CheckImportAsync);
        Assert.Equal(1, (await fixture.RunAsync($"configure --max-source-revision {long.MaxValue}")).ExitCode);

        await fixture.RunJsonAsync($"configure --max-source-revision {Revision}");

        await CheckImportAsync();

        async Task CheckImportAsync()
        {
            using var call = Cluster.Root.Tenants.Import(Options);
            var start = new TenantImportStart
            {
                Name = "bumped",
                Revision = Revision,
                DryRun = true,
            };
            await call.RequestStream.WriteAsync(new() { Start = start }, Options.CancellationToken);
            await call.ResponseStream.MoveNext(Options.CancellationToken);
        }
    }

    [Fact]
    public async Task Disabling_role_tenants_prompts_if_any_exist()
    {
        await Cluster.CreateRoleTenantAsync("team");

        Assert.Equal(1, (await fixture.RunAsync("configure --role-tenants=false")).ExitCode);
        Assert.True((await GetAsync("team")).IsRoleTenant);

        (await fixture.RunAsync("configure --role-tenants=false", input: "y\n")).Succeeded();
        await AssertFailsAsync(StatusCode.NotFound, () => GetAsync("team"));
        (await fixture.RunAsync("configure --role-tenants=false")).Succeeded();
    }

    [Fact]
    public async Task Show_prints_a_prefix_for_the_shell_and_quotes_a_user_name_with_a_comma()
    {
        await fixture.RunJsonAsync("create shown --add-user x,y --add-user z");

        var lines = (await fixture.RunAsync("show shown")).Succeeded().Output.Split('\n');

        Assert.Equal("\"x,y\",z", Value("Users:"));
        var script = $"printf %s {Value("Prefix for root:")} | base64";
        var bytes = await Shell.RunAsync(
            "bash",
            ["-c", script],
            null,
            TimeSpan.FromMinutes(1),
            null,
            Options.CancellationToken
        );
        Assert.Equal((await GetAsync("shown")).Prefix.ToBase64(), bytes.Succeeded().Output.Trim());

        string Value(string label) =>
            lines.Single(line => line.StartsWith(label, StringComparison.Ordinal))[label.Length..].Trim();
    }

    [Fact]
    public async Task A_restore_to_a_time_before_the_tenant_existed_names_a_revision_that_works()
    {
        await (await Cluster.CreateTenantAsync("young")).PutAsync("key");

        var error = (await fixture.RunAsync("restore young --at 1h --yes")).Error;

        var earliest = RevisionNumber().Match(error).Value;
        Assert.Equal($"{(await GetAsync("young")).CreatedRevision}", earliest);
        (await fixture.RunAsync($"restore young --at {earliest} --yes")).Succeeded();
    }

    [Fact]
    public async Task History_commands_name_the_history_role_only_to_users_who_miss_changes()
    {
        var user = await Cluster.CreateTenantAsync("past");
        await user.PutAsync("/registry/a");
        string[] history = ["history", "/registry/", "--deleted"];
        Assert.False(await NamesRoleAsync(user, history));
        await user.Kv.DeleteRangeAsync(new() { Key = AuthEnabledStore.Text("/registry/a") }, Options);
        var last = await user.PutAsync("other");
        await user.Kv.CompactAsync(new() { Revision = last }, Options);

        Assert.True(await NamesRoleAsync(user, history));
        Assert.False(await NamesRoleAsync(Cluster.Root, history));
        await Cluster.Root.Auth.UserGrantRoleAsync(new() { User = "past", Role = "store:history" }, Options);
        Assert.False(await NamesRoleAsync(user, history));

        static async Task<bool> NamesRoleAsync(UserClient client, string[] arguments)
        {
            var result = (await ManagedCluster.RunStoreAsync([.. arguments, .. client.Flags])).Succeeded();
            return (result.Output + result.Error).Contains("store:history", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Only_root_can_select_the_history_of_a_tenant()
    {
        var (user, other) = (await Cluster.CreateTenantAsync("chosen"), await Cluster.CreateTenantAsync("unchosen"));
        await other.PutAsync("/chosen/b", "foreign");
        var written = await user.PutAsync("/chosen/a", "own");
        var deleted = await user.Kv.DeleteRangeAsync(new() { Key = AuthEnabledStore.Text("/chosen/a") }, Options);
        Task<ShellResult> RunAsync(UserClient client, string line) =>
            ManagedCluster.RunStoreAsync([.. line.Split(' '), .. client.Flags]);

        Assert.Contains(
            "--tenant",
            (await RunAsync(Cluster.Root, "history /chosen/")).Output,
            StringComparison.Ordinal
        );
        var show = $"show /chosen/ --at {written} --tenant chosen";
        Assert.Equal("# /chosen/a\nown", (await RunAsync(Cluster.Root, show)).Succeeded().Output.Trim());
        Assert.Equal(1, (await RunAsync(other, show)).ExitCode);
        (await RunAsync(Cluster.Root, $"revert {deleted.Header.Revision} --yes --tenant chosen")).Succeeded();
        Assert.Equal("# /chosen/a\nown", (await RunAsync(user, "show /chosen/ --at 0s")).Succeeded().Output.Trim());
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

        var list = await Cluster.Root.Tenants.ListAsync(new() { Limit = 1 }, Options);
        var excess = Telemetry.Logging.ByteSize.FormatBinary(list.CommittedBytes - list.ClusterQuotaBytes);
        Assert.Contains($"1TiB by {excess}", result.Succeeded().Error, StringComparison.Ordinal);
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

        await Cluster.Root.Tenants.CreateAsync(
            new()
            {
                Name = "doomed",
                Users = { "doomed" },
                ReuseCredentials = true,
            },
            Options
        );
        Assert.Null(await user.GetAsync("key"));
        (await fixture.RunAsync("delete doomed")).Succeeded();
    }

    [Fact]
    [Soak(Shard.Tenants)]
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

    [GeneratedRegex(@"(?<=revision )\d+")]
    private static partial Regex RevisionNumber();

    static async Task AssertFailsAsync(StatusCode code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);

    async Task<TenantInfo> GetAsync(string name) =>
        (await Cluster.Root.Tenants.GetAsync(new() { Name = name }, Options)).Tenant;
}
