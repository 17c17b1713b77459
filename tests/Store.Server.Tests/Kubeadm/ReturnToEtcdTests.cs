using Google.Protobuf;
using Store.Kubeadm;
using Store.Node.Bootstrap;
using Store.Protocol.Etcdserverpb;
using Xunit;
using SnapshotRequest = Store.Kubeadm.SnapshotRequest;

namespace Store.Server.Tests;

/// <summary>Starts real etcd on the data directories that a kubeadm rollback prepares.</summary>
[Tier2]
public sealed class ReturnToEtcdTests : IDisposable
{
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    readonly string directory = Directory.CreateTempSubdirectory("return-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Snapshot => Path.Combine(directory, "snapshot.db");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task Etcd_serves_the_changes_that_were_made_during_the_copy()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        await using var etcd = LoopbackCluster.Create(Product.Etcd, 1);
        await WriteAsync(store, round: 0);
        await RunAsync(store, "lease", "grant", "600");
        using (var copy = new EtcdDatabaseCopy(new(new Uri(store.ClientUrl)), directory))
        {
            await copy.StartAsync(Snapshot, Token);
            await RestoreAsync(etcd[0], etcd.InitialCluster, etcd.Token);
            await WriteAsync(store, round: 1);
            await copy.CatchUpAsync(Token);
            await copy.CatchUpAsync(Token);
            await WriteAsync(store, round: 2);
            await RunAsync(store, "role", "add", "late");
            using var source = new Datastore(new(new Uri(store.ClientUrl)));
            await source.FreezeAsync(true);
            await copy.FinishAsync(etcd[0].DataDirectory, Token);
        }

        etcd[0].Start();
        await etcd[0].WaitUntilListeningAsync(Token);
        await Wait.UntilAsync(async () =>
            (await Etcdctl.RunAsync("3.5", etcd[0].Endpoint, ["alarm", "disarm"])).ExitCode == 0
        );

        Assert.Equal(await DescribeAsync(store), await DescribeAsync(etcd[0]));
        Assert.Contains(etcd[0].PeerUrl, await RunAsync(etcd[0], "member", "list"));
        await RunAsync(etcd[0], "put", "after", "1");
        await RunAsync(etcd[0], "defrag");
        Assert.Equal([Snapshot], Directory.GetFiles(directory));
    }

    [Theory]
    [Soak(Shard.Migration)]
    [InlineData(0)]
    [InlineData(5_000_000_000)]
    public async Task Etcd_starts_above_the_revision_of_any_snapshot(long earlierBump)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        await RunAsync(store, "put", "key", "value");
        await RunAsync(store, "snapshot", "save", Snapshot);
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        await RestoreAsync(restored[0], restored.InitialCluster, restored.Token, $"--bump-revision={earlierBump}");
        restored[0].Start();
        await restored.WaitUntilReadyAsync(Token);
        await RunAsync(restored[0], "snapshot", "save", Snapshot);
        await using var etcd = LoopbackCluster.Create(Product.Etcd, 1);
        var request = new SnapshotRequest(Snapshot, etcd.InitialCluster);

        var (plan, _) = SnapshotPlanner.Plan(request, ManifestOf(etcd[0]));
        await RestoreAsync(
            etcd[0],
            etcd.InitialCluster,
            plan.Token,
            $"--bump-revision={plan.BumpRevision}",
            "--mark-compacted"
        );
        etcd[0].Start();
        await etcd.WaitUntilReadyAsync(Token);

        var header = (await etcd[0].StatusAsync(Token)).Header;
        Assert.Equal((await restored[0].StatusAsync(Token)).Header.Revision + 1_000_000_000, header.Revision);
        Assert.Equal(plan.ClusterId, header.ClusterId);
        Assert.Equal("key\nvalue\n", await RunAsync(etcd[0], "get", "key"));
        await RunAsync(store, "put", "key", "other");
        await RunAsync(store, "snapshot", "save", Snapshot);
        Assert.NotEqual(plan.ClusterId, SnapshotPlanner.Plan(request, ManifestOf(etcd[0])).Snapshot.ClusterId);
        Assert.Throws<BootException>(() => SnapshotPlanner.Plan(request, new(KubeadmSamples.Manifest())));
    }

    static EtcdManifest ManifestOf(MemberProcess member) =>
        new(KubeadmSamples.Manifest().Replace("https://10.0.0.2:2380", member.PeerUrl).Replace("cp2", member.Name));

    /// <summary>Writes leased keys of up to three pages, compacts half of the writes, and deletes some keys.</summary>
    static async Task WriteAsync(MemberProcess member, int round)
    {
        var kv = new KV.KVClient(member.Channel);
        var lease = await new Lease.LeaseClient(member.Channel).LeaseGrantAsync(
            new() { TTL = 600 },
            cancellationToken: Token
        );
        var revision = 0L;
        for (var i = 0; i < 200; i++)
        {
            var put = new PutRequest
            {
                Key = ByteString.CopyFromUtf8($"{i % (50 + round)}"),
                Value = ByteString.CopyFromUtf8(new string((char)('a' + round), i * 50)),
                Lease = i % 2 * lease.ID,
            };
            revision = (await kv.PutAsync(put, cancellationToken: Token)).Header.Revision;
        }
        await RunAsync(member, "compact", $"{revision - 100}");
        await RunAsync(member, "del", $"{round + 1}", "--prefix");
    }

    static async Task<string> DescribeAsync(MemberProcess member)
    {
        var keys = await new KV.KVClient(member.Channel).RangeAsync(
            new() { Key = Everything, RangeEnd = Everything },
            cancellationToken: Token
        );
        var hash = await new Maintenance.MaintenanceClient(member.Channel).HashKVAsync(new(), cancellationToken: Token);
        var leases = (await RunAsync(member, "lease", "list")).Split('\n').Order(StringComparer.Ordinal);
        return $"{keys.Header.Revision} {hash.CompactRevision} {hash.Hash} {string.Join(' ', leases)}"
            + $" {await RunAsync(member, "role", "list")} {keys.Kvs}";
    }

    async Task RestoreAsync(MemberProcess member, string cluster, string token, params string[] flags)
    {
        string[] arguments =
        [
            "snapshot",
            "restore",
            Snapshot,
            $"--data-dir={member.DataDirectory}",
            $"--name={member.Name}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
            $"--initial-cluster={cluster}",
            $"--initial-cluster-token={token}",
            .. flags,
        ];
        var tool = member.Product == Product.Etcd ? Binaries.Etcdutl : Binaries.Store;
        (await Shell.RunAsync(tool, arguments, null, TimeSpan.FromMinutes(2))).Succeeded();
    }

    static async Task<string> RunAsync(MemberProcess member, params string[] arguments) =>
        (await Etcdctl.RunAsync("3.5", member.Endpoint, arguments)).Succeeded().Output;
}
