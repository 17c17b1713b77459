using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// As in etcd, clusters that start with the same flags have the same cluster ID. They must still be able to share a
/// backup location.
/// </summary>
[Tier2]
public sealed class SharedLocationTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-shared-");

    string Location => Path.Combine(directory.FullName, "backups");

    public SharedLocationTests() => Directory.CreateDirectory(Location);

    [Fact]
    public async Task Two_clusters_with_the_same_flags_are_backed_up_and_restored_independently()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var first = StartMember("first");
        await using var second = StartMember("second");
        await using var firstAgent = StartAgent(first);
        await using var secondAgent = StartAgent(second);
        // Write the same revisions to both clusters at the same time.
        for (var round = 0; round < 2; round++)
        {
            await PutAsync(first, $"first {round}", cancellationToken);
            await PutAsync(second, $"second {round}", cancellationToken);
        }
        var (one, other) = (
            await WaitForBackupAsync(firstAgent, 3, cancellationToken),
            await WaitForBackupAsync(secondAgent, 3, cancellationToken)
        );
        Assert.Equal(one.Split('-')[0], other.Split('-')[0]);

        var rejected = (await RestoreAsync("unnamed")).Error;
        Assert.Contains("multiple clusters", rejected, StringComparison.Ordinal);
        Assert.Contains(one.Split('-')[1], rejected, StringComparison.Ordinal);
        Assert.Equal("first 1", await ReadRestoredAsync(one, cancellationToken));
        Assert.Equal("second 1", await ReadRestoredAsync(other, cancellationToken));
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_recreated_cluster_does_not_overwrite_the_backups_of_its_predecessor()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var member = StartMember("one");
        await using var agent = StartAgent(member);
        await PutAsync(member, "precious", cancellationToken);
        var former = await WaitForBackupAsync(agent, 2, cancellationToken);
        member.Kill();
        Directory.Delete(member.DataDirectory, recursive: true);
        member.Start();
        await PutAsync(member, "recreated", cancellationToken);
        await agent.WaitAsync(
            "the new cluster is backed up",
            status =>
                status.GetProperty("directory").GetString() != former
                && status.GetProperty("recoverableRevision").GetInt64() == 2,
            cancellationToken
        );
        Assert.Equal("precious", await ReadRestoredAsync(former, cancellationToken));
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_new_member_starts_empty_only_if_the_location_has_no_backups()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        string[] check = ["--once", "--existing-backups=fail"];
        (await RestoreAsync("one", check)).Succeeded();
        await using var member = StartMember("one");
        await using var agent = StartAgent(member);
        await PutAsync(member, "precious", cancellationToken);
        var set = (await WaitForBackupAsync(agent, 2, cancellationToken)).Split('-')[1];
        member.Kill();

        (await RestoreAsync("one", check)).Succeeded();
        (await RestoreAsync("one", "--once", "--existing-backups=restore")).Succeeded();
        Assert.Contains("already contains backups", (await RestoreAsync("new", check)).Error, StringComparison.Ordinal);
        var other = await RestoreAsync("new", "--existing-backups=restore", "--cluster-name=other");
        Assert.Contains("no usable backup belongs to cluster other", other.Error, StringComparison.Ordinal);
        var own = await RestoreAsync("new", "--existing-backups=restore", "--cluster-name=one");
        Assert.Contains("the revision was 2 ", own.Succeeded().Output, StringComparison.Ordinal);
        Assert.Matches(
            $"{set} +one +2 ",
            Shell.Run(Binaries.Store, ["backup-sets", "--location", Location]).Succeeded().Output
        );
    }

    [Fact]
    public async Task A_dry_run_reads_the_backups_and_writes_nothing()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Assert.NotEqual(0, (await RestoreAsync("new", "--dry-run")).ExitCode);
        await using var member = StartMember("one");
        await using (var agent = StartAgent(member))
        {
            await PutAsync(member, "precious", cancellationToken);
            await WaitForBackupAsync(agent, 2, cancellationToken);
        }

        Assert.StartsWith(
            "revision 2 ",
            (await RestoreAsync("new", "--dry-run")).Succeeded().Output,
            StringComparison.Ordinal
        );
        Assert.False(Directory.Exists(Path.Combine(directory.FullName, "new")));
        Assert.NotEqual(0, (await RestoreAsync("new", "--dry-run", "--at=3")).ExitCode);
        var scratch = directory.CreateSubdirectory("scratch");
        string[] measuring = ["--dry-run", $"--scratch-dir={scratch.FullName}"];
        (await RestoreAsync("new", measuring)).Succeeded();
        var overQuota = await RestoreAsync("new", [.. measuring, "--quota-backend-bytes=10"]);
        Assert.Contains("--quota-backend-bytes", overQuota.Error, StringComparison.Ordinal);
        Assert.Empty(scratch.GetFileSystemInfos());
        foreach (var part in Directory.GetFiles(Location, "00000", SearchOption.AllDirectories))
            await File.WriteAllTextAsync(part, "damaged", cancellationToken);
        Assert.Contains("is damaged", (await RestoreAsync("new", "--dry-run")).Error, StringComparison.Ordinal);
    }

    public void Dispose() => directory.Delete(recursive: true);

    /// <summary>Starts a member with the default name, advertised peer URL and cluster token.</summary>
    MemberProcess StartMember(string name)
    {
        var memberDirectory = Path.Combine(directory.FullName, name);
        var (clients, peers) = (Ports.Allocate(), Ports.Allocate());
        var member = new MemberProcess(
            Product.Store,
            name,
            memberDirectory,
            clients,
            peers,
            [
                $"--data-dir={Path.Combine(memberDirectory, "data")}",
                $"--listen-client-urls=http://127.0.0.1:{clients}",
                $"--advertise-client-urls=http://127.0.0.1:{clients}",
                $"--listen-peer-urls=http://127.0.0.1:{peers}",
            ]
        );
        member.Start();
        return member;
    }

    AgentUnderTest StartAgent(MemberProcess member) =>
        new(
            member.ClientUrl,
            Location,
            Path.Combine(directory.FullName, $"scratch-{member.Name}"),
            $"--cluster-name={member.Name}"
        );

    static async Task PutAsync(MemberProcess member, string value, CancellationToken cancellationToken)
    {
        await member.WaitUntilReadyAsync(cancellationToken);
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8(value) },
            cancellationToken: cancellationToken
        );
    }

    /// <summary>
    /// Waits until <paramref name="revision"/> is recoverable and returns the cluster's backup directory.
    /// </summary>
    static async Task<string> WaitForBackupAsync(
        AgentUnderTest agent,
        long revision,
        CancellationToken cancellationToken
    ) =>
        (
            await agent.WaitAsync(
                $"revision {revision} is recoverable",
                status => status.GetProperty("recoverableRevision").GetInt64() == revision,
                cancellationToken
            )
        )
            .GetProperty("directory")
            .GetString()!;

    async Task<string> ReadRestoredAsync(string backups, CancellationToken cancellationToken)
    {
        var name = $"restored-{backups}";
        (await RestoreAsync(name, "--backup-set", backups.Split('-')[1])).Succeeded();
        await using var member = StartMember(name);
        await member.WaitUntilReadyAsync(cancellationToken);
        return (
            await new KV.KVClient(member.Channel).RangeAsync(
                new() { Key = ByteString.CopyFromUtf8("key") },
                cancellationToken: cancellationToken
            )
        )
            .Kvs.Single()
            .Value.ToStringUtf8();
    }

    Task<ShellResult> RestoreAsync(string name, params string[] flags) =>
        Shell.RunAsync(
            Binaries.Store,
            [
                "snapshot",
                "restore",
                "--location",
                Location,
                "--data-dir",
                Path.Combine(directory.FullName, name, "data"),
                .. flags,
            ],
            null,
            TimeSpan.FromSeconds(60),
            cancellationToken: TestContext.Current.CancellationToken
        );
}
