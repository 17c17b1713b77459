using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Randomly kills and pauses the members of a three-member cluster under load. Every acknowledged write must exist
/// afterward, exactly once and at its acknowledged revision. Unacknowledged writes may or may not exist.
/// </summary>
[AlsoInSoak(Shard.Faults)]
public sealed class FaultTests(ITestOutputHelper output)
{
    const int Writers = 8;

    static readonly TimeSpan Duration = TimeSpan.FromSeconds(Selection.Size(normal: 20, soak: 120));

    readonly int seed = Seeds.One();

    [Fact]
    public Task No_acknowledged_write_is_lost_when_members_are_killed_and_paused() =>
        RunWithFaultsAsync(Product.Store, Duration);

    /// <summary>Validates the test itself by running it against etcd, which is known to be correct.</summary>
    [Fact]
    [Soak(Shard.Faults)]
    public Task Etcd_loses_no_acknowledged_write_under_the_same_faults() =>
        RunWithFaultsAsync(Product.Etcd, TimeSpan.FromSeconds(Math.Min(10, Duration.TotalSeconds)));

    async Task RunWithFaultsAsync(Product product, TimeSpan length)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(product, 3, cancellationToken);
        var acknowledged = new ConcurrentDictionary<string, long>(StringComparer.Ordinal);
        using (var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken))
        {
            var writers = Enumerable
                .Range(0, Writers)
                .Select(n => Task.Run(() => WriteAsync(cluster, n, acknowledged, stop.Token), cancellationToken))
                .ToArray();
            var faults = await InjectFaultsAsync(
                cluster,
                length,
                () => acknowledged.Count > length.TotalSeconds * 5,
                cancellationToken
            );
            await stop.CancelAsync();
            await Task.WhenAll(writers);
            output.WriteLine(
                $"{product}: {acknowledged.Count} writes acknowledged, {faults} faults in"
                    + $" {length.TotalSeconds} s, seed {seed}"
            );
        }
        try
        {
            await cluster.WaitUntilReadyAsync(cancellationToken);
            Assert.True(
                acknowledged.Count > length.TotalSeconds * 5,
                $"Only {acknowledged.Count} writes were acknowledged."
            );
            foreach (var member in cluster.Members)
                await AssertHasAllWritesAsync(member, acknowledged, cancellationToken);
            await AssertHashesMatchAsync(cluster, cancellationToken);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            Assert.Fail($"seed {seed}: {e.Message}\n{cluster.Logs()}");
        }
    }

    /// <summary>Writes each key only once, so that every stored key identifies a single write.</summary>
    async Task WriteAsync(
        LoopbackCluster cluster,
        int writer,
        ConcurrentDictionary<string, long> acknowledged,
        CancellationToken cancellationToken
    )
    {
        var random = new Random(seed + writer);
        for (var n = 0; !cancellationToken.IsCancellationRequested; n++)
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"w/{writer}/{n:D7}");
            var kv = new KV.KVClient(cluster[random.Next(cluster.Members.Count)].Channel);
            try
            {
                var request = new PutRequest
                {
                    Key = ByteString.CopyFromUtf8(key),
                    Value = ByteString.CopyFromUtf8(key),
                };
                var response = await kv.PutAsync(
                    request,
                    deadline: DateTime.UtcNow.AddSeconds(2),
                    cancellationToken: CancellationToken.None
                );
                acknowledged[key] = response.Header.Revision;
            }
            catch (RpcException)
            {
                // The write was not acknowledged, so its outcome is unknown. Back off briefly in case the member is
                // down.
                await Task.Delay(10, CancellationToken.None);
            }
        }
    }

    /// <summary>Injects random faults into the cluster.</summary>
    /// <param name="hasEnoughWrites">
    /// Returns whether enough writes were acknowledged. Some fault schedules leave little time for writes, so the run
    /// is extended until this function returns <c>true</c>.
    /// </param>
    async Task<int> InjectFaultsAsync(
        LoopbackCluster cluster,
        TimeSpan length,
        Func<bool> hasEnoughWrites,
        CancellationToken cancellationToken
    )
    {
        var random = new Random(seed);
        var started = Stopwatch.GetTimestamp();
        var faults = 0;
        while (
            Stopwatch.GetElapsedTime(started) is var passed
            && (passed < length || (!hasEnoughWrites() && passed < 5 * length))
        )
        {
            await Task.Delay(random.Next(300, 2000), cancellationToken);
            // Most faults affect one member, and the other two must keep serving. Some faults affect two or all three
            // members, and the cluster must then recover from quorum loss.
            var victims = cluster
                .Members.OrderBy(_ => random.Next())
                .Take(
                    random.Next(10) switch
                    {
                        < 8 => 1,
                        8 => 2,
                        _ => 3,
                    }
                )
                .ToArray();
            var kill = random.Next(2) == 0;
            var duration = TimeSpan.FromMilliseconds(random.Next(100, 3000));
            foreach (var victim in victims)
            {
                if (kill)
                    victim.Kill();
                else
                    victim.Pause();
            }
            await Task.Delay(duration, cancellationToken);
            foreach (var victim in victims)
            {
                if (kill)
                    victim.Start();
                else
                    victim.Resume();
            }
            faults += victims.Length;
        }
        return faults;
    }

    static async Task AssertHasAllWritesAsync(
        MemberProcess member,
        ConcurrentDictionary<string, long> acknowledged,
        CancellationToken cancellationToken
    )
    {
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("w/"), RangeEnd = ByteString.CopyFromUtf8("w0") };
        var found = (
            await new KV.KVClient(member.Channel).RangeAsync(
                all,
                deadline: DateTime.UtcNow.AddSeconds(30),
                cancellationToken: cancellationToken
            )
        ).Kvs.ToDictionary(kv => kv.Key.ToStringUtf8(), StringComparer.Ordinal);
        foreach (var (key, revision) in acknowledged)
        {
            Assert.True(
                found.TryGetValue(key, out var kv),
                $"{member.Name} lost {key}, which was acknowledged at revision {revision}."
            );
            Assert.True(
                kv.ModRevision == revision && kv.Version == 1,
                $"{member.Name} stores {key} as {kv}, but it was acknowledged at revision {revision}."
            );
            Assert.Equal(key, kv.Value.ToStringUtf8());
        }
    }

    static async Task AssertHashesMatchAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        var revision = (await cluster[0].StatusAsync(cancellationToken)).Header.Revision;
        var hashes = new List<(uint Hash, long Compacted)>();
        foreach (var member in cluster.Members)
        {
            // A linearizable read ensures that the member has applied the revision.
            await new KV.KVClient(member.Channel).RangeAsync(
                new RangeRequest { Key = ByteString.CopyFromUtf8("w") },
                cancellationToken: cancellationToken
            );
            var response = await new Maintenance.MaintenanceClient(member.Channel).HashKVAsync(
                new HashKVRequest { Revision = revision },
                cancellationToken: cancellationToken
            );
            hashes.Add((response.Hash, response.CompactRevision));
        }
        Assert.True(
            hashes.Distinct().Count() == 1,
            $"The members differ at revision {revision}: {string.Join(", ", hashes)}"
        );
    }
}
