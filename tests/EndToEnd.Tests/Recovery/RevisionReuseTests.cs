using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Starts clusters from the same data repeatedly, and resumes the watch of each on the next one.</summary>
[Tier2]
public sealed class RevisionReuseTests
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Each_restore_is_above_all_earlier_ones_whichever_snapshot_it_reads(int size)
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, size, Token);
        var original = await SaveAsync(cluster, "original");
        var seen = await WriteAsync(cluster[0]);
        await RestoreAndResumeAsync(original);
        var restored = await SaveAsync(cluster, "restored");
        await RestoreAndResumeAsync(restored);
        await RestoreAndResumeAsync(original);

        async Task RestoreAndResumeAsync(string snapshot)
        {
            await RestoreAsync(cluster, cluster.Members, snapshot);
            // The last of three members starts when the others are already serving.
            foreach (var members in cluster.Members.Chunk(2))
            {
                Array.ForEach(members, member => member.Start());
                await Task.WhenAll(members.Select(member => member.WaitUntilReadyAsync(Token)));
            }
            var starts = await Task.WhenAll(cluster.Members.Select(member => RequireCanceledAsync(member, seen)));
            Assert.Single(starts.Distinct());
            seen = await WriteAsync(cluster[0]);
        }
    }

    [Theory]
    [Soak(Shard.Faults)]
    [InlineData("recover")]
    [InlineData("salvage")]
    [InlineData("force")]
    public async Task A_second_repair_of_the_same_copy_is_above_the_first(string repair)
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, repair == "recover" ? 2 : 1, Token);
        var member = cluster[0];
        var seen = await WriteAsync(member);
        await KillAsync(cluster.Members);
        var copy = member.DataDirectory + ".copy";
        Directory.Move(member.DataDirectory, copy);
        for (var i = 0; i < 2; i++)
        {
            if (repair == "salvage")
                Shell
                    .Run(member.Program, "salvage", "--data-dir", copy, "--output-dir", member.DataDirectory)
                    .Succeeded();
            else
                Shell.Run("cp", "-a", copy, member.DataDirectory).Succeeded();
            if (repair == "recover")
                Shell.Run(member.Program, "recover", "--data-dir", member.DataDirectory, "--yes").Succeeded();
            member.Start(repair == "force" ? ["--force-new-cluster"] : []);
            await member.WaitUntilReadyAsync(Token);
            await RequireCanceledAsync(member, seen);
            seen = await WriteAsync(member);

            await KillAsync([member]);
            member.Start();
            await member.WaitUntilReadyAsync(Token);
            Assert.Equal(seen, (await member.StatusAsync(Token)).Header.Revision);
            await KillAsync([member]);
            Directory.Delete(member.DataDirectory, recursive: true);
        }
    }

    [Fact]
    public async Task Members_with_a_floor_serve_their_data_only_above_it()
    {
        const long floor = 900_000_000_000_000;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await WriteAsync(cluster[0]);
        await KillAsync(cluster.Members);

        foreach (var member in cluster.Members)
            member.Start($"--revision-floor={floor}");
        var starts = await Task.WhenAll(
            cluster.Members.Select(async member =>
            {
                await member.WaitUntilReadyAsync(Token);
                return await RequireCanceledAsync(member, floor);
            })
        );

        Assert.Single(starts.Distinct());
        var read = await new KV.KVClient(cluster[2].Channel).RangeAsync(new() { Key = Key }, cancellationToken: Token);
        Assert.Equal(10, read.Kvs[0].Version);
    }

    /// <summary>The leader assigns the incarnation at its first tick, which the long interval delays.</summary>
    [Fact]
    public async Task A_repair_right_after_the_first_write_is_above_it()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            Token,
            directory: null,
            "--heartbeat-interval=2000",
            "--election-timeout=10000"
        );
        var seen = await WriteAsync(cluster[0]);
        await KillAsync(cluster.Members);

        cluster[0].Start(["--force-new-cluster"]);
        await cluster[0].WaitUntilReadyAsync(Token);

        await RequireCanceledAsync(cluster[0], seen);
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_member_of_the_first_restore_neither_overwrites_nor_joins_the_second()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var (stale, second) = (cluster[2], cluster.Members.Take(2).ToList());
        var snapshot = await SaveAsync(cluster, "original");
        await RestoreAsync(cluster, cluster.Members, snapshot);
        await StartAsync(cluster.Members);
        await WriteAsync(stale);
        await stale.StopAsync();
        await RestoreAsync(cluster, second, snapshot);

        stale.Start();
        second[0].Start();
        await second[0].WaitForExitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(1, second[0].ExitCode);

        await KillAsync([stale]);
        await StartAsync(second);
        stale.Start();
        await stale.WaitForLogAsync("different restores");
        var read = await new KV.KVClient(second[0].Channel).RangeAsync(new() { Key = Key }, cancellationToken: Token);
        Assert.Equal(10, read.Kvs[0].Version);
    }

    static async Task StartAsync(IReadOnlyList<MemberProcess> members)
    {
        foreach (var member in members)
            member.Start();
        await Task.WhenAll(members.Select(member => member.WaitUntilReadyAsync(Token)));
    }

    static async Task KillAsync(IEnumerable<MemberProcess> members)
    {
        foreach (var member in members)
        {
            member.Kill();
            await member.WaitForExitAsync(TimeSpan.FromSeconds(30));
        }
    }

    static async Task<string> SaveAsync(LoopbackCluster cluster, string name)
    {
        await WriteAsync(cluster[0]);
        var path = Path.Combine(cluster.DirectoryPath, name);
        await using var file = File.Create(path);
        using var call = new Maintenance.MaintenanceClient(cluster[0].Channel).Snapshot(
            new(),
            cancellationToken: Token
        );
        await foreach (var response in call.ResponseStream.ReadAllAsync(Token))
            await file.WriteAsync(response.Blob.Memory, Token);
        return path;
    }

    static async Task RestoreAsync(LoopbackCluster cluster, IReadOnlyList<MemberProcess> members, string snapshot)
    {
        await KillAsync(members);
        foreach (var member in members)
        {
            Directory.Delete(member.DataDirectory, recursive: true);
            await SnapshotRestore.RunAsync(cluster, member, snapshot);
        }
    }

    /// <summary>Writes ten times, and returns the last revision.</summary>
    static async Task<long> WriteAsync(MemberProcess member)
    {
        var revision = 0L;
        for (var i = 0; i < 10; i++)
        {
            var response = await new KV.KVClient(member.Channel).PutAsync(
                new() { Key = Key },
                cancellationToken: Token
            );
            revision = response.Header.Revision;
        }
        return revision;
    }

    /// <summary>Resumes a watch, and returns the revision at which the member reports that it was compacted.</summary>
    static async Task<long> RequireCanceledAsync(MemberProcess member, long seen)
    {
        var revision = (await member.StatusAsync(Token)).Header.Revision;
        Assert.InRange(revision, seen + 2, 1L << 53);
        using var watch = new Watch.WatchClient(member.Channel).Watch(cancellationToken: Token);
        var resumed = new WatchCreateRequest { Key = Key, StartRevision = seen + 1 };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = resumed }, Token);
        var canceled = await watch.ResponseStream.ReadAllAsync(Token).FirstAsync(response => response.Canceled, Token);
        Assert.Equal(revision, canceled.CompactRevision);
        return revision;
    }
}
