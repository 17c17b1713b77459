using System.Text.Json;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// The image contains etcdctl and etcdutl as links to the store executable, for health checks and restores that run
/// inside the container.
/// </summary>
[Tier2]
public sealed class EtcdctlLinkTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("etcdctl-").FullName;

    public EtcdctlLinkTests()
    {
        foreach (var name in new[] { "etcdctl", "etcdutl" })
            File.CreateSymbolicLink(Path.Combine(directory, name), Binaries.Store);
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Endpoint_health_prints_the_same_output_as_etcdctl()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        var unreachable = $"http://127.0.0.1:{Ports.Allocate()}";

        var healthy = await RunAsync("endpoint", "health", "--endpoints", store.ClientUrl);
        Assert.Equal((0, ""), (healthy.Code, healthy.Error));
        Assert.StartsWith(
            $"{store.ClientUrl} is healthy: successfully committed proposal: took = ",
            healthy.Output,
            StringComparison.Ordinal
        );
        var all = await RunAsync($"--endpoints={store.ClientUrl}", "endpoint", "health", "--cluster", "-w", "json");
        var health = JsonElement.Parse(all.Output)[0];
        Assert.Equal(
            (store.ClientUrl, true),
            (health.GetProperty("endpoint").GetString(), health.GetProperty("health").GetBoolean())
        );

        var unhealthy = await RunAsync("endpoint", "health", $"--endpoints={store.ClientUrl},{unreachable}");
        Assert.Equal(1, unhealthy.Code);
        Assert.StartsWith(
            $"{unreachable} is unhealthy: failed to commit proposal: Connection refused",
            unhealthy.Error,
            StringComparison.Ordinal
        );
        Assert.EndsWith("Error: unhealthy cluster\n", unhealthy.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Etcdctl_prints_its_version_and_rejects_unsupported_commands()
    {
        Assert.Equal((0, "etcdctl version: 3.7.1\nAPI version: 3.7\n", ""), await RunAsync("version"));
        var other = await RunAsync("get", "key");
        Assert.Equal(1, other.Code);
        Assert.StartsWith("etcdctl: this image supports only", other.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Etcdutl_supports_the_snapshot_commands_and_rejects_unsupported_commands()
    {
        var link = Path.Combine(directory, "etcdutl");
        var missing = Path.Combine(directory, "missing.db");
        Task<(int Code, string Output, string Error)> CallAsync(string file, params string[] arguments) =>
            Commands.RunAsync(file, arguments, null, Token);

        var expected = await CallAsync(Binaries.Store, "snapshot", "status", missing, "-w", "json");
        Assert.Equal(1, expected.Code);
        Assert.Equal(expected, await CallAsync(link, "-w", "json", "snapshot", "status", missing));
        Assert.Equal(expected, await CallAsync(Binaries.Store, "etcdutl", "snapshot", "status", missing, "-w", "json"));
        // etcdctl provided the snapshot commands up to etcd 3.5. Scripts that use those commands also pass connection
        // flags.
        Assert.Equal(
            expected,
            await RunAsync("--endpoints", "10.0.0.1:2379", "--debug", "snapshot", "status", missing, "-wjson")
        );
        Assert.Equal((0, "etcdutl version: 3.7.1\nAPI version: 3.7\n", ""), await CallAsync(link, "version"));
        // `etcdutl migrate` must not run the store's own migrate command.
        var other = await CallAsync(link, "migrate", "--data-dir", directory);
        Assert.Equal(1, other.Code);
        Assert.StartsWith("etcdutl: only `etcdutl snapshot`", other.Error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        Commands.RunAsync(
            Path.Combine(directory, "etcdctl"),
            arguments,
            null,
            Token,
            ("ETCDCTL_COMMAND_TIMEOUT", "60s"),
            // Docker sets this variable. The proxy is unreachable, so requests to members must bypass it.
            ("http_proxy", "http://127.0.0.1:1")
        );
}
