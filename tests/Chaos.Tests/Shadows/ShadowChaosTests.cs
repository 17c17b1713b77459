using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Replication;
using Xunit;

namespace Chaos.Tests;

/// <summary>Runs a shadow of three etcd members under writes, compactions, kills, pauses and link outages.</summary>
[Soak(Shard.ChaosShadow)]
public sealed class ShadowChaosTests(ITestOutputHelper output)
{
    const int Keys = 30;

    long comparedRevisions;

    static TimeSpan Duration => TimeSpan.FromSeconds(Selection.Current.Tier == 3 ? 90 : 15);

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(2));

    [Fact]
    public async Task Every_revision_that_a_shadow_serves_equals_that_of_etcd()
    {
        foreach (var seed in Seeds.For(fixedCount: 0, newCount: 1, soakCount: 8))
        {
            output.WriteLine(Seeds.Replay(seed));
            var random = new Random(seed);
            await using var shadow = await LoopbackShadow.CreateAsync(
                etcdSize: 3,
                size: random.OneIn(2) ? 3 : 1,
                flags: "--shadow-verification-interval=1s"
            );
            await shadow.StartAsync();
            await RunAsync(shadow, random);
        }
    }

    async Task RunAsync(LoopbackShadow shadow, Random random)
    {
        comparedRevisions = 0;
        var record = new EtcdRecord(shadow.Etcd);
        using CancellationTokenSource calmed = new(),
            ended = new();
        var recording = record.RunAsync(random.Fork(), ended.Token);
        var comparing = Task.WhenAll(
            shadow.Cluster.Members.Select(member => CompareAsync(member, record, calmed.Token))
        );
        var writing = Task.WhenAll(
            WriteAsync(shadow.Etcd, random.Fork(), calmed.Token),
            WriteAsync(shadow.Etcd, random.Fork(), calmed.Token)
        );
        try
        {
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < Duration && !comparing.IsFaulted; )
                await DisturbAsync(shadow, record, random);
            await shadow.UntilCurrentAsync();
            await calmed.CancelAsync();
            await Task.WhenAll(comparing, writing);
            var last = await shadow.PutAsync("last");
            var status = await shadow.UntilAsync(status => status.Cluster.Link.Verification?.Revision >= last);
            var gaps = status.Epochs.Count(epoch => epoch.Cause == EpochCause.Gap);
            output.WriteLine($"{last} revisions, {comparedRevisions} comparisons, {gaps} gaps");
            Assert.DoesNotContain(status.Epochs, epoch => epoch.Cause == EpochCause.NewTimeline);
            Assert.True(comparedRevisions >= 50, "Too few revisions were compared.");
        }
        finally
        {
            await calmed.CancelAsync();
            await ended.CancelAsync();
            await Task.WhenAll(recording, writing);
        }
    }

    async Task DisturbAsync(LoopbackShadow shadow, EtcdRecord record, Random random)
    {
        var source = random.Pick(shadow.Etcd.Members);
        var member = random.Pick(shadow.Cluster.Members);
        var proxy = random.Pick([.. shadow.Proxies]);
        (string Name, Action Begin, Action End)[] faults =
        [
            ("kill etcd", source.Kill, () => shadow.StartEtcd(source)),
            ("pause etcd", source.Pause, source.Resume),
            ("kill the shadow", member.Kill, () => member.Start()),
            ("pause the shadow", member.Pause, member.Resume),
            ("cut the link", shadow.Partition, shadow.Heal),
            ("cut one connection", () => proxy.Partition(), proxy.Heal),
        ];
        var chosen = random.Shuffled(faults.Chunk(2).Select(random.Pick)).Take(random.Next(1, 4)).ToList();
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {string.Join(", ", chosen.Select(fault => fault.Name))}");
        chosen.ForEach(fault => fault.Begin());
        await random.DelayAsync(0, 2.5);
        if (random.OneIn(2))
            await CompactAsync(shadow.Etcd, record, random);
        chosen.ForEach(fault => fault.End());
        await source.WaitUntilReadyAsync(CancellationToken.None);
        await random.DelayAsync(0, 4);
    }

    static async Task CompactAsync(LoopbackCluster etcd, EtcdRecord record, Random random)
    {
        var request = new CompactionRequest { Revision = record.Revision - (random.OneIn(2) ? 0 : random.Next(300)) };
        var member = random.Pick([.. etcd.Members.Where(each => each.IsRunning)]);
        await Record.ExceptionAsync(async () => await new KV.KVClient(member.Channel).CompactAsync(request, Options));
    }

    /// <summary>Reads each revision in turn. It skips only those that the member no longer serves.</summary>
    async Task CompareAsync(MemberProcess member, EtcdRecord record, CancellationToken ended)
    {
        for (var next = 1L; !ended.IsCancellationRequested; )
        {
            try
            {
                var served = await LoopbackShadow.ReadAsync(member);
                Assert.Equal(await record.AtAsync(served.Header.Revision), served.Kvs);
                for (; next <= served.Header.Revision; next++)
                    await CompareAsync(member, record, next);
            }
            catch (RpcException)
            {
                // The member is down or is loading a copy.
            }
            await Task.Delay(20, CancellationToken.None);
        }
    }

    async Task CompareAsync(MemberProcess member, EtcdRecord record, long revision)
    {
        try
        {
            Assert.Equal(await record.AtAsync(revision), (await LoopbackShadow.ReadAsync(member, revision)).Kvs);
            Interlocked.Increment(ref comparedRevisions);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.OutOfRange)
        {
            // The revision is compacted.
        }
    }

    static async Task WriteAsync(LoopbackCluster etcd, Random random, CancellationToken ended)
    {
        for (var lease = 0L; !ended.IsCancellationRequested; await random.DelayAsync(0, 0.02))
        {
            var channel = random.Pick(etcd.Members).Channel;
            try
            {
                if (random.OneIn(50))
                    lease = (await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 2 }, Options)).ID;
                if (random.OneIn(500))
                    await new Auth.AuthClient(channel).RoleAddAsync(new() { Name = $"{random.Next()}" }, Options);
                await new KV.KVClient(channel).TxnAsync(RandomTransaction(random, lease), Options);
            }
            catch (RpcException)
            {
                // The member is down, or the lease has expired.
            }
        }
    }

    static TxnRequest RandomTransaction(Random random, long lease)
    {
        var transaction = new TxnRequest();
        foreach (var number in random.Shuffled(Enumerable.Range(0, Keys)).Take(random.Next(1, 4)))
        {
            var key = ByteString.CopyFromUtf8($"key/{number}");
            var put = new PutRequest
            {
                Key = key,
                Value = ByteString.CopyFromUtf8(random.GetString("abcdef", random.Next(200))),
                Lease = random.OneIn(6) ? lease : 0,
            };
            transaction.Success.Add(
                random.OneIn(4)
                    ? new RequestOp { RequestDeleteRange = new() { Key = key } }
                    : new() { RequestPut = put }
            );
        }
        return transaction;
    }
}
