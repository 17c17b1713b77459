using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Runs real members on disks that fill up. Each disk is a tmpfs, and mounting it requires root.</summary>
public sealed class FullDiskTests
{
    const int ValueBytes = 256 * 1024;

    /// <summary>
    /// The maximum number of writes. It is more than the disk can hold, and it ensures that a test terminates
    /// regardless of how the member behaves.
    /// </summary>
    const int MaxWrites = 1_000;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [Soak(Shard.Faults)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task A_member_can_free_space_after_another_process_fills_its_disk(bool stopped, bool inodes)
    {
        const int keys = 100;
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        using var disk = SmallDisk.Mount(member.DataDirectory);
        await StartAsync(member);
        for (var n = 0; n < keys; n++)
            await PutAsync(member, n);
        await Wait.UntilAsync(() => Task.FromResult(disk.HasReserve && !disk.HasRetainedSegments), Timeout);

        if (stopped)
            member.Kill();
        disk.Fill(inodes);
        if (stopped)
            await StartAsync(member);
        await Wait.UntilAsync(() => HasAlarmAsync(member), Timeout);

        await AssertKeysAsync(member, 0, keys);
        // Rejected writes must not be stored on disk. Together, these writes are larger than the reserved disk space.
        for (var n = 0; n < 50; n++)
            Assert.Equal(
                StatusCode.ResourceExhausted,
                (await Assert.ThrowsAsync<RpcException>(() => PutAsync(member, keys))).StatusCode
            );
        await DeleteAndCompactAsync(member, keys - 1);
        await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(new(), cancellationToken: Token);
        if (inodes)
            disk.Clear();
        await Wait.UntilAsync(async () => !await HasAlarmAsync(member) && disk.HasReserve, Timeout);
        await PutAsync(member, keys);
        await AssertKeysAsync(member, keys - 1, keys + 1);
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_cluster_with_all_disks_full_frees_space_by_deleting_a_third_of_its_keys()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        using SmallDisk first = SmallDisk.Mount(cluster[0].DataDirectory),
            second = SmallDisk.Mount(cluster[1].DataDirectory),
            third = SmallDisk.Mount(cluster[2].DataDirectory);
        await StartAsync([.. cluster.Members]);

        var acknowledged = 0;
        while (await TryPutAsync(cluster[0], acknowledged) is not StatusCode.ResourceExhausted and var status)
        {
            acknowledged += status == StatusCode.OK ? 1 : 0;
            Assert.True(acknowledged < MaxWrites && cluster.Members.All(each => each.IsRunning), cluster.Logs());
        }
        await DeleteAndCompactAsync(cluster[0], acknowledged / 3);

        await Wait.UntilAsync(async () => await TryPutAsync(cluster[0], acknowledged) == StatusCode.OK, Timeout);
        foreach (var member in cluster.Members)
            await AssertKeysAsync(member, acknowledged / 3, acknowledged + 1);
    }

    [Fact]
    public async Task The_alarm_stops_fast_writers_before_they_use_up_the_reserve_of_a_small_disk()
    {
        const int writers = 4;
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        using var disk = SmallDisk.Mount(member.DataDirectory);
        await StartAsync(member);

        var statuses = await Task.WhenAll(Enumerable.Range(0, writers).Select(WriteUntilFailureAsync));

        Assert.All(statuses, status => Assert.Equal(StatusCode.ResourceExhausted, status));
        await DeleteAndCompactAsync(member, MaxWrites);
        await Wait.UntilAsync(async () => await TryPutAsync(member, 0) == StatusCode.OK, Timeout);

        async Task<StatusCode> WriteUntilFailureAsync(int first)
        {
            var status = StatusCode.OK;
            for (var n = first; n < MaxWrites && status == StatusCode.OK; n += writers)
                status = await TryPutAsync(member, n);
            return status;
        }
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task Two_members_keep_serving_when_the_third_exhausts_its_reserve_and_it_recovers_on_more_disk()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        var full = cluster[2];
        using var disk = SmallDisk.Mount(full.DataDirectory);
        await StartAsync([.. cluster.Members]);
        await Wait.UntilAsync(() => Task.FromResult(disk.HasReserve), Timeout);
        disk.Fill(inodes: false);

        var acknowledged = 0;
        for (var after = 0; after < 5; after += full.IsRunning ? 0 : 1)
        {
            // A put can fail if the member with the full disk was the leader.
            var status = await TryPutAsync(cluster[0], acknowledged);
            Assert.True(status != StatusCode.ResourceExhausted && acknowledged < MaxWrites, cluster.Logs());
            acknowledged += status == StatusCode.OK ? 1 : 0;
        }
        await AssertExitsWithDiskFullAsync(full);

        disk.Grow();
        await StartAsync(full);
        foreach (var member in cluster.Members)
            await AssertKeysAsync(member, 0, acknowledged);
    }

    static async Task StartAsync(params MemberProcess[] members)
    {
        foreach (var member in members)
            member.Start();
        foreach (var member in members)
            await member.WaitUntilReadyAsync(Token);
    }

    static async Task<bool> HasAlarmAsync(MemberProcess member) =>
        (await member.StatusAsync(Token)).Alarms.Any(alarm => alarm.Alarm == AlarmType.Nospace);

    static async Task AssertExitsWithDiskFullAsync(MemberProcess member)
    {
        await member.WaitForExitAsync(Timeout);
        Assert.Equal((int)Store.Protocol.ExitCode.DiskFull, member.ExitCode);
        var line = Assert.Single(member.Log().Split('\n'), line =>
            line.StartsWith("store: ", StringComparison.Ordinal)
        );
        Assert.Contains(member.DataDirectory, line, StringComparison.Ordinal);
        Assert.Contains("No space left on device", line, StringComparison.OrdinalIgnoreCase);
    }

    static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number:d4}");

    static async Task PutAsync(MemberProcess member, int number)
    {
        var value = new byte[ValueBytes];
        new Random(number).NextBytes(value);
        var request = new PutRequest { Key = Key(number), Value = ByteString.CopyFrom(value) };
        await new KV.KVClient(member.Channel).PutAsync(
            request,
            deadline: DateTime.UtcNow + Timeout,
            cancellationToken: Token
        );
    }

    static async Task<StatusCode> TryPutAsync(MemberProcess member, int number)
    {
        try
        {
            await PutAsync(member, number);
            return StatusCode.OK;
        }
        catch (RpcException e)
        {
            return e.StatusCode;
        }
    }

    static async Task DeleteAndCompactAsync(MemberProcess member, int end)
    {
        var client = new KV.KVClient(member.Channel);
        var deleted = await client.DeleteRangeAsync(
            new() { Key = Key(0), RangeEnd = Key(end) },
            cancellationToken: Token
        );
        await client.CompactAsync(new() { Revision = deleted.Header.Revision }, cancellationToken: Token);
    }

    static async Task AssertKeysAsync(MemberProcess member, int first, int end)
    {
        var request = new RangeRequest
        {
            Key = Key(0),
            RangeEnd = Key(end),
            KeysOnly = true,
        };
        var found = await new KV.KVClient(member.Channel).RangeAsync(request, cancellationToken: Token);
        Assert.Equal(Enumerable.Range(first, end - first).Select(Key), found.Kvs.Select(each => each.Key));
    }

    sealed class SmallDisk : IDisposable
    {
        readonly string directory;

        SmallDisk(string directory) => this.directory = directory;

        public bool HasReserve => File.Exists(Path.Combine(directory, "member", "reserve", "31"));

        /// <summary>The member deletes these files after its next heartbeat, which frees space again.</summary>
        public bool HasRetainedSegments =>
            Directory.EnumerateFiles(Path.Combine(directory, "member", "wal"), "*.retained").Any();

        string Filler => Path.Combine(directory, "filler");

        public static SmallDisk Mount(string directory)
        {
            Directory.CreateDirectory(directory);
            Prerequisite.RequireRoot("Mounting a file system");
            Shell.Run("mount", "-t", "tmpfs", "-o", "size=80m,nr_inodes=300", "none", directory).Succeeded();
            return new(directory);
        }

        /// <summary>Uses up all free inodes or blocks. Either command is expected to fail with ENOSPC.</summary>
        public void Fill(bool inodes)
        {
            Directory.CreateDirectory(Filler);
            Shell.Run(
                "sh",
                "-c",
                inodes ? $"cd {Filler} && touch $(seq 300)" : $"head -c 80M /dev/zero > {Filler}/zeros"
            );
        }

        public void Clear() => Directory.Delete(Filler, recursive: true);

        public void Grow() => Shell.Run("mount", "-o", "remount,size=400m", directory).Succeeded();

        public void Dispose() => Shell.Run("umount", "-l", directory);
    }
}
