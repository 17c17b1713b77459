using Store.Node;
using Store.Node.Maintenance;
using Store.Node.Memory;
using Store.State;
using Store.Storage.Files;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary><c>kubeadm upgrade</c> runs <c>cp -r</c> on the data directory of a running member.</summary>
public sealed class LiveCopyTests
{
    const long MiB = 1 << 20;

    [Fact]
    public async Task Listed_files_outlast_flushes_and_compactions_until_a_defragmentation()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var options = cluster.Options(0, [0]) with { Memory = new(MemoryBudget.MinBytes), UnsafeNoSync = true };
        await cluster.StartAsync(0, options);
        var node = await cluster.LeaderAsync();
        await WriteAndFlushAsync(node, rounds: 2);
        Assert.False(node.IsHoldingDeletions);

        var listed = Directory.GetFiles(options.DataDirectory, "*", SearchOption.AllDirectories);
        await Wait.UntilAsync(() => node.IsHoldingDeletions);
        await WriteAndFlushAsync(node, rounds: 8);

        Assert.All(listed, path => Assert.True(File.Exists(path), path));
        node.Defragment();
        Assert.False(node.IsHoldingDeletions);
        Assert.Contains(listed, path => Path.GetExtension(path) == ".sst" && !File.Exists(path));
        await Wait.UntilAsync(() => listed.Any(path => Path.GetExtension(path) == ".wal" && !File.Exists(path)));
    }

    [Theory]
    [InlineData(29, 29, 0, true)]
    [InlineData(30, 30, 0, false)]
    [InlineData(129, 129, 2000, true)]
    [InlineData(130, 130, 2000, false)]
    [InlineData(299, 1, 0, true)]
    [InlineData(300, 1, 8000, false)]
    public void A_hold_lasts_as_long_as_a_slow_copy_and_at_most_five_minutes(
        int age,
        int sinceListing,
        long databaseMiB,
        bool isAllowed
    )
    {
        var usage = new HoldUsage(TimeSpan.FromSeconds(age), TimeSpan.FromSeconds(sinceListing), databaseMiB * MiB, 0);
        Assert.Equal(isAllowed, usage.AllowsHold([]));
    }

    [Theory]
    [InlineData(512, 256, 0, true)]
    [InlineData(511, 256, 0, false)]
    [InlineData(512, 255, 0, false)]
    [InlineData(2000, 256, 1000, true)]
    [InlineData(2000, 256, 1001, false)]
    public void A_hold_ends_before_any_disk_is_low_on_space(long freeMiB, long inodes, long heldMiB, bool isAllowed)
    {
        var disk = new DiskHeadroom(freeMiB * MiB, inodes, ReserveBytes: 256 * MiB);
        var usage = new HoldUsage(TimeSpan.Zero, TimeSpan.Zero, 0, heldMiB * MiB);
        Assert.True(disk.IsSufficient);
        Assert.Equal(isAllowed, usage.AllowsHold([disk with { Bytes = long.MaxValue, Inodes = 1000 }, disk]));
    }

    /// <summary>Each round writes a quarter of a WAL segment.</summary>
    static async Task WriteAndFlushAsync(StoreNode node, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            for (var i = 0; i < 4; i++)
                Assert.Equal(StoreError.None, (await PutAsync(node, "key", new string('v', 512 << 10))).Error);
            await node.TrimMemoryAsync(Cancellation);
        }
    }
}
