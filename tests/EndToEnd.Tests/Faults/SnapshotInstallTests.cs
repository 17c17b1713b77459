using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Repeatedly kills a lagging follower while it receives and installs a snapshot. The follower needs the snapshot
/// because the leader has truncated its log. The tests also verify that log truncation keeps the WAL small.
/// </summary>
[Soak(Shard.Faults)]
public sealed class SnapshotInstallTests(ITestOutputHelper output)
{
    static readonly int Kills = Selection.Size(normal: 3, soak: 12);

    /// <summary>
    /// The number of keys per round, which amounts to 140 MB. The log is truncated after an engine flush, and a flush
    /// is triggered when the size of the live data changes by 64 MiB. A round is large enough for that, regardless of
    /// how much data remained after the last compaction.
    /// </summary>
    const int Keys = 1_400;
    const int ValueBytes = 100_000;

    [Fact]
    public async Task A_follower_killed_repeatedly_during_a_snapshot_installation_recovers_with_matching_data()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        // Retain so few entries that the follower cannot catch up from the log.
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            cancellationToken,
            null,
            "--snapshot-catchup-entries=50",
            "--snapshot-catchup-bytes=0",
            // Avoid leader changes, because the test looks for snapshot messages in this leader's log output.
            "--election-timeout=2000"
        );
        var leader = await cluster.LeaderAsync(cancellationToken);
        var follower = cluster.Members.First(member => member != leader);
        var random = new Random(7);
        var round = 0;
        for (var kill = 0; kill < Kills; kill++)
        {
            follower.Kill();
            await FillAsync(leader, ++round, cancellationToken);
            // Kill the follower during the transfer, after the transfer, and after the installation.
            var (member, message) = (kill % 3) switch
            {
                0 => (leader, "sending snapshot"),
                1 => (follower, "received snapshot"),
                _ => (follower, "installed snapshot"),
            };
            var before = Count(member, message);
            follower.Start();
            await WaitForLogAsync(member, message, before);
            var delayMs = random.Next(0, 120);
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"killed {delayMs} ms after \"{message}\""));
            await Task.Delay(delayMs, cancellationToken);
        }

        follower.Kill();
        await FillAsync(leader, ++round, cancellationToken);
        var installed = Count(follower, "installed snapshot");
        follower.Start();
        await ReadUntilAsync(follower, () => Count(follower, "installed snapshot") > installed, cancellationToken);
        await follower.WaitUntilReadyAsync(cancellationToken);
        await AssertHashesMatchAsync(cluster, cancellationToken);
    }

    /// <summary>
    /// Reads continuously to verify that the old state serves requests until the new state replaces it.
    /// </summary>
    static async Task ReadUntilAsync(MemberProcess member, Func<bool> done, CancellationToken cancellationToken)
    {
        var kv = new KV.KVClient(member.Channel);
        var reads = 0;
        for (var last = false; !last; )
        {
            last = done();
            try
            {
                var everything = new RangeRequest
                {
                    Key = Key(0),
                    RangeEnd = Key(9),
                    Limit = 20,
                    Serializable = true,
                };
                Assert.NotEmpty((await kv.RangeAsync(everything, cancellationToken: cancellationToken)).Kvs);
                reads++;
            }
            catch (RpcException e) when (reads == 0 && e.StatusCode == StatusCode.Unavailable)
            {
                // The process is still starting.
            }
        }
    }

    [Fact]
    public async Task The_WAL_stays_small_under_load_and_a_restart_replays_few_entries()
    {
        const long MaxWalBytes = 512L << 20;
        const int MaxReplayedEntries = 45_000;
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        var kv = new KV.KVClient(cluster[0].Channel);
        var largest = 0L;
        var value = ByteString.CopyFrom(new byte[10_000]);
        // Write 0.6 GB through the WAL by overwriting the same keys.
        for (var n = 0; n < 60_000; n += 500)
        {
            await Task.WhenAll(
                Enumerable
                    .Range(n, 500)
                    .Select(i =>
                        kv.PutAsync(
                            new PutRequest { Key = Key(i % 1000), Value = value },
                            cancellationToken: cancellationToken
                        ).ResponseAsync
                    )
            );
            if (n % 10_000 == 0)
            {
                await kv.CompactAsync(new CompactionRequest { Revision = n + 1 }, cancellationToken: cancellationToken);
                largest = Math.Max(largest, WalBytes(cluster[0]));
            }
        }

        cluster[0].Kill();
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        var booted = cluster[0]
            .Log()
            .Split('\n')
            .Last(line => line.Contains("booted member", StringComparison.Ordinal));
        var (applied, last) = (Number(booted, "applied"), Number(booted, "last-index"));
        output.WriteLine(
            $"the WAL peaked at {largest >> 20} MiB; the restart replayed {last - applied} of {last} entries"
        );
        Assert.True(largest < MaxWalBytes, $"the WAL grew to {largest >> 20} MiB");
        Assert.True(last - applied < MaxReplayedEntries, $"the restart replayed {last - applied} entries");
    }

    static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number}");

    static async Task FillAsync(MemberProcess leader, int round, CancellationToken cancellationToken)
    {
        var kv = new KV.KVClient(leader.Channel);
        var value = new byte[ValueBytes];
        new Random(round).NextBytes(value);
        for (var n = 0; n < Keys; n += 50)
            await Task.WhenAll(
                Enumerable
                    .Range(n, 50)
                    .Select(i =>
                        kv.PutAsync(
                            new PutRequest { Key = Key(i), Value = ByteString.CopyFrom(value) },
                            cancellationToken: cancellationToken
                        ).ResponseAsync
                    )
            );
        await kv.CompactAsync(
            new CompactionRequest { Revision = (long)round * Keys },
            cancellationToken: cancellationToken
        );
    }

    static Task WaitForLogAsync(MemberProcess member, string message, int before) =>
        Wait.UntilAsync(
            () => Count(member, message) > before,
            TimeSpan.FromMinutes(3),
            $"{member.Name} logs '{message}'"
        );

    static int Count(MemberProcess member, string text) => member.Log().Split(text).Length - 1;

    static long WalBytes(MemberProcess member) =>
        new DirectoryInfo(Path.Combine(member.DataDirectory, "member", "wal"))
            .EnumerateFiles("*", SearchOption.AllDirectories)
            .Sum(file => file.Length);

    static long Number(string line, string field)
    {
        var from = line.IndexOf($"\"{field}\":", StringComparison.Ordinal) + field.Length + 3;
        return long.Parse(line[from..].TakeWhile(char.IsAsciiDigit).ToArray(), CultureInfo.InvariantCulture);
    }

    static async Task AssertHashesMatchAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        var revision = (await cluster[0].StatusAsync(cancellationToken)).Header.Revision;
        var hashes = new HashSet<uint>();
        foreach (var member in cluster.Members)
        {
            await new KV.KVClient(member.Channel).RangeAsync(
                new RangeRequest { Key = Key(0) },
                cancellationToken: cancellationToken
            );
            hashes.Add(
                (
                    await new Maintenance.MaintenanceClient(member.Channel).HashKVAsync(
                        new HashKVRequest { Revision = revision },
                        cancellationToken: cancellationToken
                    )
                ).Hash
            );
        }
        Assert.Single(hashes);
    }
}
