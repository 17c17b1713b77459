using System.Text.Json;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Tests <c>store migrate --promote-file</c>, which is how the operator runs a migration in a pod. The command runs
/// unattended, so it reports each failure and retries.
/// </summary>
public sealed class UnattendedMigrationTests : IDisposable
{
    static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    readonly string directory = Directory.CreateTempSubdirectory("unattended-").FullName;
    readonly Uri status = new($"http://127.0.0.1:{Ports.Allocate()}/status");
    readonly HttpClient http = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string SwitchFile => Path.Combine(directory, "switch");

    [Fact]
    public async Task The_migration_reports_errors_and_progress_and_switches_over_when_the_file_requests_it()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        var administrator = new Administrator(etcd[0]);
        await administrator.SetUpAsync();
        // A directory at the path of the switch file cannot be read, so it must not trigger the switchover.
        Directory.CreateDirectory(SwitchFile);
        await using var migration = StartMigration(etcd, store);
        await WaitForStatusAsync("reason", "LoginRejected");
        await File.WriteAllTextAsync(Path.Combine(directory, "etcd-root-password"), "r\n", Token);
        await WaitForStatusAsync("stage", "Following");
        var root = await administrator.AuthenticateAsync("root", "r");
        await administrator.Keys.PutAsync(new() { Key = Text("a") }, root, cancellationToken: Token);
        var now = await administrator.Keys.RangeAsync(new() { Key = Text("a") }, root, cancellationToken: Token);
        await WaitForStatusAsync("copiedRevision", $"{now.Header.Revision}");
        etcd[0].Kill();
        await WaitForStatusAsync("reason", "Unreachable");
        etcd[0].Start();
        await WaitForStatusAsync("reason", "");

        var before = await administrator.DumpAsync(await administrator.AuthenticateAsync("root", "r"));
        Assert.Contains("--promote-file cannot be read", migration.Output, StringComparison.Ordinal);
        Directory.Delete(SwitchFile);
        await File.WriteAllTextAsync(SwitchFile, "true", Token);
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
        // Simulate the kubelet restarting the pod's containers.
        await using (var again = StartMigration(etcd, store))
            Assert.True(await again.WaitForExitAsync() == 0, again.Output);
        store[0].Start();
        await store.WaitUntilReadyAsync(Token);
        var after = new Administrator(store[0]);
        Assert.Equal(before, await after.DumpAsync(await after.AuthenticateAsync("root", "r")));
    }

    [Fact]
    public async Task The_etcd_that_backs_the_Kubernetes_cluster_of_the_pod_is_not_migrated()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await new KV.KVClient(etcd[0].Channel).PutAsync(
            new() { Key = Text("/clusters/a/pods/shop/orders-1-0"), Value = Text("k8s\0 uid-1 ...") },
            cancellationToken: Token
        );
        await File.WriteAllTextAsync(SwitchFile, "true", Token);
        await using var migration = StartMigration(etcd, store);
        await WaitForStatusAsync("reason", "CircularDependency");
        await new KV.KVClient(etcd[0].Channel).PutAsync(new() { Key = Text("still") }, cancellationToken: Token);
    }

    public void Dispose()
    {
        http.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    /// <summary>Starts the migration. The first source endpoint is deliberately unreachable.</summary>
    MigrateProcess StartMigration(LoopbackCluster etcd, LoopbackCluster store) =>
        new(
            etcd[0],
            store[0],
            store.Token,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["POD_NAMESPACE"] = "shop",
                ["POD_NAME"] = "orders-1-0",
                ["POD_UID"] = "uid-1",
            },
            $"--from=http://127.0.0.1:{Ports.Allocate()},{etcd[0].ClientUrl}",
            $"--credentials-dir={directory}",
            $"--promote-file={SwitchFile}",
            $"--listen-status-urls=http://{status.Authority}"
        );

    /// <param name="wanted">The expected value, or an empty string if the field must be absent.</param>
    Task<JsonElement> WaitForStatusAsync(string field, string wanted) =>
        Wait.ForAsync(
            async () => JsonElement.Parse(await http.GetStringAsync(status, Token)),
            report => (report.TryGetProperty(field, out var value) ? value.ToString() : "") == wanted,
            WaitTimeout,
            $"{field} is '{wanted}'",
            isTransient: failure => failure is HttpRequestException
        );

    static Google.Protobuf.ByteString Text(string text) => Google.Protobuf.ByteString.CopyFromUtf8(text);
}
