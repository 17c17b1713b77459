using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A member returns after the others have written several WAL segments.</summary>
[Soak(Shard.Faults)]
public sealed class CatchUpTests
{
    const string RetainedBytes = "storecluster_wal_retained_bytes";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_catches_up_from_the_disk_of_a_leader_that_was_elected_in_its_absence()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var (absent, present) = (cluster[0], cluster.Members.Skip(1).ToList());
        await WriteWithoutAsync(cluster, absent);
        var former = await cluster.LeaderAsync(Token);
        var next = (await present.Single(member => member != former).StatusAsync(Token)).Header.MemberId;
        await new Maintenance.MaintenanceClient(former.Channel).MoveLeaderAsync(
            new() { TargetID = next },
            cancellationToken: Token
        );

        await ReturnAsync(cluster, absent);

        Assert.DoesNotContain("installed snapshot", absent.Log(), StringComparison.Ordinal);
        await Wait.ForAsync(() => Task.FromResult(present.SelectMany(RetainedFiles).Count()), count => count == 0);
    }

    [Fact]
    public async Task A_member_receives_a_snapshot_if_the_retained_segments_are_gone()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await WriteWithoutAsync(cluster, cluster[0]);
        foreach (var path in cluster.Members.SelectMany(RetainedFiles))
            File.Delete(path);

        await ReturnAsync(cluster, cluster[0]);

        Assert.Contains("installed snapshot", cluster[0].Log(), StringComparison.Ordinal);
    }

    static string[] RetainedFiles(MemberProcess member) =>
        Directory.GetFiles(Path.Combine(member.DataDirectory, "member", "wal"), "*.retained");

    static async Task WriteWithoutAsync(LoopbackCluster cluster, MemberProcess absent)
    {
        absent.Kill();
        var kv = new KV.KVClient((await cluster.LeaderAsync(Token)).Channel);
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        foreach (var member in cluster.Members.Where(member => member != absent))
            for (var i = 0; RetainedFiles(member) is []; i++)
            {
                Assert.True(i < 500, $"{member.Name} retains no segment");
                await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8($"{i}"), Value = value }, null, null, Token);
            }
        await Wait.ForAsync(() => cluster[1].MetricAsync(RetainedBytes), bytes => bytes > 0);
    }

    static async Task ReturnAsync(LoopbackCluster cluster, MemberProcess absent)
    {
        var revision = (await (await cluster.LeaderAsync(Token)).StatusAsync(Token)).Header.Revision;
        absent.Start();
        await absent.WaitUntilReadyAsync(Token);
        await Wait.ForAsync(() => absent.StatusAsync(Token), status => status.Header.Revision == revision);
        var hashes = await Task.WhenAll(
            cluster.Members.Select(member =>
                new Maintenance.MaintenanceClient(member.Channel)
                    .HashKVAsync(new() { Revision = revision }, cancellationToken: Token)
                    .ResponseAsync
            )
        );
        Assert.Single(hashes.Select(response => response.Hash).Distinct());
    }
}
