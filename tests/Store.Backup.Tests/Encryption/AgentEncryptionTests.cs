using System.Text.Json;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Runs real agents with and without a key on one location.</summary>
[Tier2]
public sealed class AgentEncryptionTests : IAsyncLifetime
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-test-");
    LoopbackCluster cluster = null!;
    int agents;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => Path.Combine(directory.FullName, "backups");

    string KeyFile => Path.Combine(directory.FullName, "key");

    string KeyFlag => $"--encryption-key-file={KeyFile}";

    public async ValueTask InitializeAsync()
    {
        Directory.CreateDirectory(Location);
        await File.WriteAllTextAsync(KeyFile, KeyFiles.Secret, Token);
        cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
    }

    [Fact]
    public async Task An_agent_that_has_lost_its_flag_or_its_key_file_writes_nothing()
    {
        await BackUpAsync(KeyFlag);
        var before = Objects();
        File.Delete(KeyFile);

        await AssertFailsAsync("the location is encrypted");
        await AssertFailsAsync("the location is encrypted", "--unencrypted");
        await AssertFailsAsync("cannot read the encryption key", KeyFlag);

        Assert.Equal(before, Objects());
    }

    [Fact]
    public async Task A_location_starts_unencrypted_only_on_request_and_its_plaintext_expires_after_a_key_is_added()
    {
        await AssertFailsAsync("--unencrypted");
        Assert.Empty(Objects());
        await BackUpAsync("--unencrypted");
        await using (var withoutFlag = Start(["--full-interval=1s"]))
        {
            await withoutFlag.WaitAsync("a second backup exists", status => FullBackups(status) > 1, Token);
            Assert.Contains("no encryption key", withoutFlag.Log, StringComparison.Ordinal);
        }

        await BackUpAsync(KeyFlag);
        using var target = new DirectoryTarget(Location);
        Assert.NotEmpty((await new BackupCatalog(target, key: null).ReadAsync("", Token)).Backups);
        string[] latestOnly = ["--pitr-retention-days=0", "--keep-hourly=0", "--keep-daily=0", "--keep-weekly=0"];
        await using var agent = Start([KeyFlag, "--keep-min=1", .. latestOnly]);

        var catalog = new BackupCatalog(target, BackupKey.Read(KeyFile));
        await Wait.ForAsync(
            () => catalog.ReadAsync("", Token),
            content => content is { Unusable: [], Backups: [_, ..] }
        );
    }

    /// <summary>Every version of the operator passes these flags if spec.backup.unencrypted is true.</summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task The_agent_of_a_StoreCluster_starts_an_unencrypted_location_without_the_flag()
    {
        using var certificates = new ClusterCertificates();
        string[] flags =
        [
            "--cluster-name=shop/orders",
            $"--listen-control-urls=https://127.0.0.1:{Ports.Allocate()}",
            .. certificates.EtcdctlFlags,
        ];
        await AssertFailsAsync("--unencrypted", flags);

        await using var agent = Start(flags, pod: "orders-1-0");
        await agent.WaitForRevisionAsync(1, Token);
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        directory.Delete(recursive: true);
    }

    static int FullBackups(JsonElement status) => status.GetProperty("fullBackups").GetInt32();

    string[] Objects() =>
        [.. Directory.GetFiles(Location, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    AgentUnderTest Start(string[] flags, string? pod = null) =>
        new(cluster[0].ClientUrl, Location, Path.Combine(directory.FullName, $"scratch-{agents++}"), flags, pod);

    async Task BackUpAsync(params string[] flags)
    {
        await using var agent = Start(flags);
        await agent.WaitForRevisionAsync(1, Token);
    }

    async Task AssertFailsAsync(string reason, params string[] flags)
    {
        await using var agent = Start(flags);
        var status = await agent.WaitAsync(
            "the agent has failed or has a backup",
            status => status.TryGetProperty("lastFailure", out _) || FullBackups(status) > 0,
            Token
        );
        Assert.True(status.TryGetProperty("lastFailure", out var failure), $"{status}");
        Assert.Contains(reason, failure.GetProperty("message").GetString(), StringComparison.Ordinal);
    }
}
