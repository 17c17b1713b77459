using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Starts the store on directories that etcd's programs wrote, and etcd on the store's directories.</summary>
public sealed class EtcdDirectoryTests : IDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    readonly string snapshot = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():n}.db");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Product.Etcd, 3, 0)]
    [InlineData(Product.Store, 1, 1000)]
    public async Task A_directory_that_etcdutl_restored_is_imported_with_its_members_and_revision(
        Product source,
        int size,
        int bump
    )
    {
        var from = await SaveAsync(source);
        string[] flags = bump == 0 ? [] : [$"--bump-revision={bump}", "--mark-compacted"];
        await using var cluster = LoopbackCluster.Create(Product.Store, size);

        // The reference is what etcd serves from the same restore.
        await RestoreAndStartAsync(Binaries.Etcd);
        var header = (await cluster[0].StatusAsync(Token)).Header;
        from = bump == 0 ? from : header.Revision;
        var expected = await DescribeAsync(cluster[0], from);
        foreach (var member in cluster.Members)
        {
            member.Kill();
            Directory.Delete(member.DataDirectory, recursive: true);
        }

        // As in kubeadm's manifests, the members start without the token that was used for the restore.
        await RestoreAndStartAsync(Binaries.Store, "--initial-cluster-token=etcd-cluster");
        foreach (var member in cluster.Members)
        {
            Assert.Equal(expected, await DescribeAsync(member, from));
            var kept = Assert.Single(Directory.GetDirectories(member.DataDirectory, "previous-*"));
            Assert.True(File.Exists(Path.Combine(kept, "member", "snap", "db")));
        }

        await MigrationTests.FillAsync(cluster[0], seed: 2);
        var written = (await cluster[0].StatusAsync(Token)).Header.Revision;
        cluster[0].Kill();
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(Token);
        Assert.Equal(written, (await cluster[0].StatusAsync(Token)).Header.Revision);

        async Task RestoreAndStartAsync(string program, params string[] more)
        {
            foreach (var member in cluster.Members)
                await SnapshotRestore.RunAsync(Binaries.Etcdutl, cluster, member, snapshot, flags);
            foreach (var member in cluster.Members)
            {
                member.Program = program;
                member.Start(more);
            }
            await cluster.WaitUntilReadyAsync(Token);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_directory_on_which_etcd_has_run_is_rejected_and_left_unchanged(bool restored)
    {
        await using var cluster = LoopbackCluster.Create(Product.Etcd, 1);
        if (restored)
        {
            await SaveAsync(Product.Etcd);
            await SnapshotRestore.RunAsync(cluster, cluster[0], snapshot);
        }
        await AssertOtherProgramFailsAsync(cluster[0], Binaries.Store);
        Assert.Equal((int)ExitCode.DataIncompatible, cluster[0].ExitCode);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_directory_on_which_etcd_has_run_with_a_copy_of_the_restored_WAL_is_rejected()
    {
        await using var cluster = LoopbackCluster.Create(Product.Etcd, 1);
        await SaveAsync(Product.Etcd);
        await SnapshotRestore.RunAsync(cluster, cluster[0], snapshot);
        var wal = $"{cluster.DirectoryPath}/wal";
        Shell.Run("cp", "-r", $"{cluster[0].DataDirectory}/member/wal", wal).Succeeded();

        await AssertOtherProgramFailsAsync(cluster[0], Binaries.Store, $"--wal-dir={wal}");
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_directory_is_rejected_if_only_a_copy_of_the_restored_WAL_has_the_writes_of_etcd()
    {
        await using var cluster = LoopbackCluster.Create(Product.Etcd, 1);
        await SaveAsync(Product.Etcd);
        await SnapshotRestore.RunAsync(cluster, cluster[0], snapshot);
        var (wal, database) = ($"{cluster.DirectoryPath}/wal", $"{cluster[0].DataDirectory}/member/snap/db");
        Shell.Run("cp", "-r", $"{cluster[0].DataDirectory}/member/wal", wal).Succeeded();
        var restored = await File.ReadAllBytesAsync(database, Token);
        cluster[0].Start($"--wal-dir={wal}");
        await cluster[0].WaitUntilReadyAsync(Token);
        cluster[0].Kill();
        // etcd commits its database periodically, so a kill can leave it as it was restored.
        await File.WriteAllBytesAsync(database, restored, Token);

        cluster[0].Program = Binaries.Store;
        cluster[0].Start($"--wal-dir={wal}");
        await cluster[0].WaitForExitAsync(Limit);
        Assert.NotEqual(0, cluster[0].ExitCode);
        Assert.Equal(restored, await File.ReadAllBytesAsync(database, Token));
    }

    [Theory]
    [Soak(Shard.Migration)]
    [InlineData("3.5", false)]
    [InlineData("3.5", true)]
    [InlineData("3.4", true)]
    public async Task Etcd_does_not_start_on_a_directory_of_the_store(string version, bool separateWal)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        string[] flags = separateWal ? [$"--wal-dir={cluster.DirectoryPath}/wal"] : [];
        await AssertOtherProgramFailsAsync(cluster[0], version == "3.4" ? Binaries.Etcd34Server : Binaries.Etcd, flags);
    }

    public void Dispose() => File.Delete(snapshot);

    static async Task AssertOtherProgramFailsAsync(MemberProcess member, string program, params string[] flags)
    {
        member.Start(flags);
        await member.WaitUntilReadyAsync(Token);
        member.Kill();
        var before = Files();
        member.Program = program;
        member.Start(flags);
        await member.WaitForExitAsync(Limit);
        Assert.NotEqual(0, member.ExitCode);
        Assert.Equal(before, Files());

        List<(string, DateTime)> Files() =>
            [
                .. Directory
                    .GetFiles(member.DataDirectory, "*", SearchOption.AllDirectories)
                    .Order(StringComparer.Ordinal)
                    .Select(file => (file, File.GetLastWriteTimeUtc(file))),
            ];
    }

    /// <summary>Saves a snapshot of a new member with random content, and returns its compacted revision.</summary>
    async Task<long> SaveAsync(Product product)
    {
        await using var source = await LoopbackCluster.StartAsync(product, 1, Token);
        var compacted = await MigrationTests.FillAsync(source[0], seed: 1);
        (await Etcdctl.RunAsync("3.5", source[0].Endpoint, ["snapshot", "save", snapshot])).Succeeded();
        return compacted;
    }

    static async Task<string> DescribeAsync(MemberProcess member, long from)
    {
        var list = await new Cluster.ClusterClient(member.Channel).MemberListAsync(new(), cancellationToken: Token);
        var members = list.Members.OrderBy(each => each.ID).Select(each => $"{each.ID:x} {each.Name} {each.PeerURLs}");
        var keys = await KeyspaceDump.ReadAsync(member, from, Token);
        // After a bump, etcd's hash includes the empty row that etcdutl adds.
        if (from == (await member.StatusAsync(Token)).Header.Revision)
            keys = keys[..keys.LastIndexOf("hash ", StringComparison.Ordinal)];
        return $"{list.Header.ClusterId:x} {string.Join(',', members)}\n{keys}";
    }
}
