using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Tests <c>store migrate</c>, which migrates a live etcd cluster to the store with a switchover of about one second.
/// </summary>
public sealed class LiveMigrationTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>The last acknowledged value of the key "counter".</summary>
    volatile int acknowledged;

    readonly string directory = Directory.CreateTempSubdirectory("move-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_write_until_the_switchover_and_every_acknowledged_write_and_revision_is_migrated()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 3, Token);
        await MigrationTests.FillAsync(etcd[0], seed: 1);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using var migration = new MigrateProcess(etcd[1], store[0], store.Token);
        await migration.WaitForOutputAsync("caught up");

        var counting = CountAsync(etcd[0]);
        var filling = FillAsync(etcd[2]);
        // Kill the source member, which breaks the migration's connection.
        etcd[1].Kill();
        await migration.WaitForOutputAsync("etcd is unreachable");
        etcd[1].Start();
        await migration.WaitForOutputAsync("etcd is reachable");
        await Wait.UntilAsync(() => acknowledged >= 100);
        // Write enough revisions to make the migration discard its copy of the history that etcd has since compacted.
        for (var i = 0; i < 24; i++)
            await Task.WhenAll(Enumerable.Range(0, 256).Select(n => PutAsync(etcd[0], $"many-{n}", $"{i}")));
        await migration.SwitchAsync();
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
        output.WriteLine(migration.Output);

        await counting;
        await filling;
        var before = await DumpAsync(etcd[0]);
        store[0].Start();
        await store.WaitUntilReadyAsync(Token);
        Assert.Equal(before, await DumpAsync(store[0]));
        var last = await new KV.KVClient(store[0].Channel).RangeAsync(
            new() { Key = Text("counter") },
            cancellationToken: Token
        );
        Assert.InRange(
            int.Parse(last.Kvs[0].Value.ToStringUtf8(), CultureInfo.InvariantCulture),
            acknowledged,
            acknowledged + 1
        );
        // A rollback to etcd is possible as long as no client has written to the store.
        Assert.Equal(0, (await Etcdctl.RunAsync("3.5", etcd[0].Endpoint, ["alarm", "disarm"])).ExitCode);
        await PutAsync(etcd[0], "again", "x");
    }

    [Theory]
    [Soak(Shard.Migration)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_whose_revision_etcdutl_has_bumped_is_migrated(bool hasLaterWrite)
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        foreach (var restore in new[] { "first", "second" })
        {
            var file = Path.Combine(directory, restore);
            await PutAsync(etcd[0], restore, "x");
            Assert.Equal(0, (await Etcdctl.RunAsync("3.5", etcd[0].Endpoint, ["snapshot", "save", file])).ExitCode);
            etcd[0].Kill();
            Directory.Delete(etcd[0].DataDirectory, recursive: true);
            await SnapshotRestore.RunAsync(etcd, etcd[0], file, "--bump-revision=1000", "--mark-compacted");
            etcd[0].Start();
            await etcd.WaitUntilReadyAsync(Token);
        }
        if (hasLaterWrite)
            await PutAsync(etcd[0], "later", "x");
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using var migration = new MigrateProcess(etcd[0], store[0], store.Token);
        await migration.WaitForOutputAsync("caught up");

        await migration.SwitchAsync();

        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
        store[0].Start();
        await store.WaitUntilReadyAsync(Token);
        Assert.Equal(
            (await etcd[0].StatusAsync(Token)).Header.Revision,
            (await store[0].StatusAsync(Token)).Header.Revision
        );
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task The_migrated_cluster_has_its_own_ID_although_its_token_and_peer_URL_are_the_same()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using var migration = new MigrateProcess(
            etcd[0],
            store[0],
            etcd.Token,
            $"--initial-advertise-peer-urls={etcd[0].PeerUrl}",
            "--promote"
        );
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
        store[0].Start();
        await store.WaitUntilReadyAsync(Token);

        Assert.NotEqual(await ClusterIdAsync(etcd[0]), await ClusterIdAsync(store[0]));
        var replication = new ReplicationService.ReplicationServiceClient(store[0].Channel);
        var status = await replication.StatusAsync(new(), cancellationToken: Token);
        Assert.Equal((ClusterRole.Primary, null), (status.Role, status.Cluster));
        Assert.NotEqual(await ClusterIdAsync(etcd[0]), status.Epochs[0].Id);

        static async Task<ulong> ClusterIdAsync(MemberProcess member) =>
            (await new KV.KVClient(member.Channel).RangeAsync(new() { Key = Text("k") }, cancellationToken: Token))
                .Header
                .ClusterId;
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task The_copy_restarts_when_compaction_overtakes_it_and_later_users_are_migrated()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using var migration = await MigrateAsRootAsync(etcd, store);
        await migration.WaitForOutputAsync("caught up");
        migration.Signal("STOP");
        etcd[0].Kill();
        etcd[0].Start();
        await etcd.WaitUntilReadyAsync(Token);
        await MigrationTests.FillAsync(etcd[0], seed: 2);
        migration.Signal("CONT");
        await migration.WaitForOutputAsync("etcd compacted");
        await migration.WaitForOutputAsync("caught up", times: 2);

        var administrator = new Administrator(etcd[0]);
        await administrator.SetUpAsync();
        var before = await administrator.DumpAsync(await administrator.AuthenticateAsync("root", "r"));
        migration.Signal("USR1");
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);

        store[0].Start();
        await store.WaitUntilReadyAsync(Token);
        var after = new Administrator(store[0]);
        Assert.Equal(before, await after.DumpAsync(await after.AuthenticateAsync("root", "r")));
        await after.CheckAliceAsync("a");
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_canceled_migration_leaves_etcd_unchanged_and_can_be_restarted()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using (var canceled = new MigrateProcess(etcd[0], store[0], store.Token))
        {
            await canceled.WaitForOutputAsync("caught up");
            canceled.Signal("INT");
            Assert.Equal(1, await canceled.WaitForExitAsync());
            Assert.Contains("migration canceled", canceled.Output, StringComparison.Ordinal);
        }
        await PutAsync(etcd[0], "key", "value");

        await using (var again = new MigrateProcess(etcd[0], store[0], store.Token, "--promote"))
            Assert.True(await again.WaitForExitAsync() == 0, again.Output);
        var rejected = await Assert.ThrowsAsync<RpcException>(() => PutAsync(etcd[0], "key", "late"));
        Assert.Equal("etcdserver: corrupt cluster", rejected.Status.Detail);

        await using (var secondMigration = new MigrateProcess(etcd[0], store[0], store.Token))
        {
            Assert.Equal(1, await secondMigration.WaitForExitAsync());
            Assert.Contains(
                $"{store[0].DataDirectory} already contains",
                secondMigration.Output,
                StringComparison.Ordinal
            );
        }
        await etcd[0].StopAsync();
        await using var unreachable = new MigrateProcess(etcd[0], store[0], store.Token);
        Assert.Equal(1, await unreachable.WaitForExitAsync());
        Assert.Contains("Connection refused", unreachable.Output, StringComparison.Ordinal);
    }

    /// <summary>
    /// With auto-compaction, every etcd cluster is compacted up to its last write after a period without writes.
    /// </summary>
    [Fact]
    [Soak(Shard.Migration)]
    public async Task An_etcd_cluster_that_is_compacted_up_to_its_last_write_can_be_migrated()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await PutAsync(etcd[0], "key", "first");
        await PutAsync(etcd[0], "key", "second");
        var newest = (await etcd[0].StatusAsync(Token)).Header.Revision;
        await new KV.KVClient(etcd[0].Channel).CompactAsync(
            new() { Revision = newest, Physical = true },
            cancellationToken: Token
        );
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using var migration = new MigrateProcess(etcd[0], store[0], store.Token, "--promote");
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
    }

    /// <summary>etcd 3.4 does not report whether users have changed.</summary>
    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_password_changed_in_etcd_3_4_after_the_copy_is_migrated()
    {
        await using var etcd = LoopbackCluster.Create(Product.Etcd, 1);
        etcd[0].Program = Binaries.Etcd34Server;
        etcd[0].Start();
        await etcd.WaitUntilReadyAsync(Token);
        var administrator = new Administrator(etcd[0]);
        // etcd 3.4 requires the root role to exist before it is granted. Later versions do not.
        await administrator.Users.RoleAddAsync(new() { Name = "root" }, cancellationToken: Token);
        await administrator.SetUpAsync();
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using var migration = await MigrateAsRootAsync(etcd, store);
        await migration.WaitForOutputAsync("caught up");
        await administrator.Users.UserChangePasswordAsync(
            new() { Name = "alice", Password = "new" },
            await administrator.AuthenticateAsync("root", "r"),
            cancellationToken: Token
        );
        await migration.SwitchAsync();
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);

        store[0].Start();
        await store.WaitUntilReadyAsync(Token);
        await new Administrator(store[0]).CheckAliceAsync("new");
    }

    async Task<MigrateProcess> MigrateAsRootAsync(LoopbackCluster etcd, LoopbackCluster store)
    {
        var password = Path.Combine(directory, "password");
        await File.WriteAllTextAsync(password, "r\n", Token);
        return new(etcd[0], store[0], store.Token, "--user=root", $"--password-file={password}");
    }

    /// <summary>
    /// A systemd unit keeps its --wal-dir flag after the migration, and that directory still contains etcd's WAL.
    /// </summary>
    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_member_can_reuse_the_WAL_directory_of_etcd()
    {
        var wal = $"--wal-dir={Path.Combine(directory, "wal")}";
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token, null, wal);
        await PutAsync(etcd[0], "key", "value");
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        await using (var migration = new MigrateProcess(etcd[0], store[0], store.Token, "--promote", wal))
            Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
        await etcd[0].StopAsync();

        store[0].Start(wal);
        await store.WaitUntilReadyAsync(Token);
        var found = await new KV.KVClient(store[0].Channel).RangeAsync(
            new() { Key = Text("key") },
            cancellationToken: Token
        );
        Assert.Equal("value", found.Kvs[0].Value.ToStringUtf8());
        Assert.Contains("etcd WAL files", store[0].Log(), StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    /// <summary>Increments a counter key until etcd becomes read-only.</summary>
    Task CountAsync(MemberProcess member) =>
        UntilFrozenAsync(async () =>
        {
            await PutAsync(member, "counter", (acknowledged + 1).ToString(CultureInfo.InvariantCulture));
            acknowledged++;
        });

    /// <summary>Sends transactions, deletes, lease grants and compactions until etcd becomes read-only.</summary>
    static Task FillAsync(MemberProcess member)
    {
        var seed = 10;
        return UntilFrozenAsync(() => MigrationTests.FillAsync(member, seed++));
    }

    static async Task UntilFrozenAsync(Func<Task> write)
    {
        while (true)
        {
            try
            {
                await write();
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.DataLoss)
            {
                return;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                // The killed member was the leader, so retry after the election.
            }
        }
    }

    static async Task<string> DumpAsync(MemberProcess member)
    {
        var hash = await new Maintenance.MaintenanceClient(member.Channel).HashKVAsync(new(), cancellationToken: Token);
        // The hash already covers all revisions, so the dump lists only the newest revisions individually.
        var from = Math.Max(hash.CompactRevision, hash.Header.Revision - 100);
        return await KeyspaceDump.ReadAsync(member, from, Token);
    }

    static async Task PutAsync(MemberProcess member, string key, string value) =>
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = Text(key), Value = Text(value) },
            cancellationToken: Token
        );

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
