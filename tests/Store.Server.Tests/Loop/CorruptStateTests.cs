using Store.Node;
using Store.Node.Configuration;
using Store.State;
using Store.State.Replicas;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>
/// Corrupts the files of a running member. Regardless of which component detects the corruption, the member must
/// recover without exiting.
/// </summary>
[Tier2]
public sealed class CorruptStateTests
{
    const int Values = 20;

    static readonly IntegrityOptions NoScrubbing = new() { ScrubInterval = TimeSpan.Zero };

    static readonly IntegrityOptions FastScrubbing = new()
    {
        ScrubInterval = TimeSpan.FromMilliseconds(200),
        ScrubBytesPerSecond = 1 << 30,
    };

    public enum Detector
    {
        ContentComparison,
        MvccCompaction,
        Scrubber,
    }

    [Theory]
    [Soak(Shard.Integrity)]
    [InlineData(Detector.ContentComparison, false)]
    [InlineData(Detector.ContentComparison, true)]
    [InlineData(Detector.MvccCompaction, false)]
    [InlineData(Detector.Scrubber, true)]
    public async Task A_member_with_a_corrupt_state_is_rebuilt(Detector detector, bool isLeader)
    {
        await using var cluster = await StartAsync(
            3,
            integrity: detector == Detector.Scrubber ? FastScrubbing : NoScrubbing
        );
        var (leader, follower) = await cluster.RolesAsync();
        var victim = isLeader ? leader : follower;
        var node = cluster[victim];
        await FillAsync(cluster[leader], node);
        var corrupt = FlipBit(Largest(cluster, victim, "*.sst"), offset: 100);

        // Retry, because on a busy machine a leader election can interrupt an attempt to trigger the detection.
        for (var attempt = 0; attempt < 600 && IsHealthy(node) && !IsReplaced(corrupt); attempt++)
        {
            await TriggerDetectionAsync(node, detector);
            await Task.Delay(50, Cancellation);
        }
        await Wait.UntilAsync(
            () => cluster.Running.All(IsHealthy) && IsReplaced(corrupt),
            TimeSpan.FromSeconds(60),
            "all members are healthy"
        );

        Assert.Equal(StoreError.None, (await PutAsync(node, "after", "v")).Error);
        Assert.Equal(StoreError.None, node.Loop.View.HashKv(default).Error);
        Assert.Equal(Values + 1, Count(node));
        Assert.DoesNotContain(cluster.Running, member => member.Ended.IsCompleted);
    }

    /// <summary>In a single-member cluster, the only other copy of the data is in the member's memory.</summary>
    [Fact]
    public async Task The_scrubber_repairs_the_WAL_and_the_metadata_files_before_the_next_start()
    {
        await using var cluster = await StartAsync(1, integrity: FastScrubbing);
        await FillAsync(await cluster.LeaderAsync(), cluster[0]);
        await PutAsync(cluster[0], "only in the log", "v");
        foreach (var name in new[] { "identity", "current", "CURRENT", "MANIFEST-*" })
            FlipBit(Largest(cluster, 0, name), offset: 12);
        var segment = FlipBit(Largest(cluster, 0, "*.wal"), offset: 1_100);

        await Wait.UntilAsync(() => !File.Exists(segment), description: "the corrupt segment is deleted");
        // The scrubber run that detected the corrupt segment may have checked the other files before they were
        // corrupted. Wait for the next run. Fill the first block beforehand, because appending to it would repair it.
        await PutAsync(cluster[0], "filler", new string('v', 4096));
        var second = FlipBit(Largest(cluster, 0, "*.wal"), offset: 20);
        await Wait.UntilAsync(() => !File.Exists(second), description: "the next scrub has finished");
        await cluster.StopAsync(0);
        await cluster.StartAsync(0);

        Assert.Equal(StoreError.None, (await PutAsync(cluster[0], "after", "v")).Error);
        Assert.Equal(Values + 3, Count(cluster[0]));
        Assert.True(IsHealthy(cluster[0]));
    }

    /// <summary>
    /// Writes the values and ensures that the target member stores them in a single SST file. None of the values remain
    /// in RocksDB's caches.
    /// </summary>
    static async Task FillAsync(StoreNode leader, StoreNode target)
    {
        for (var i = 0; i < Values; i++)
            await PutAsync(leader, $"k{i}", string.Concat(Enumerable.Range(0, 100).Select(_ => Guid.NewGuid())));
        await Wait.UntilAsync(() => Count(target) == Values, description: "the member has all values");
        target.Defragment();
    }

    static async Task TriggerDetectionAsync(StoreNode node, Detector detector)
    {
        switch (detector)
        {
            case Detector.ContentComparison:
                await node.Loop.CompareContentAtLeaderAsync(Cancellation);
                break;
            case Detector.MvccCompaction:
                var trim = new Protocol.Replicated.TrimHistory { Revision = Values, Compact = true };
                await node.Loop.ProposeAsync(new() { Trim = trim });
                break;
        }
    }

    static bool IsHealthy(StoreNode node) =>
        node.Loop is { Condition: StateCondition.Healthy, View.Cluster.Alarms.IsEmpty: true };

    static bool IsReplaced(string file)
    {
        var engine = Directory.GetParent(file)!;
        var pointer = File.ReadAllText(Path.Combine(engine.Parent!.FullName, "current"));
        return !pointer.Contains(engine.Name, StringComparison.Ordinal);
    }

    static string Largest(NodeCluster cluster, int member, string pattern) =>
        new DirectoryInfo(cluster.Options(member, []).DataDirectory)
            .GetFiles(pattern, SearchOption.AllDirectories)
            .MaxBy(file => file.Length)!
            .FullName;

    static string FlipBit(string path, long offset)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Span<byte> content = stackalloc byte[1];
        Assert.Equal(1, RandomAccess.Read(file, content, offset));
        content[0] ^= 0x80;
        RandomAccess.Write(file, content, offset);
        return path;
    }
}
