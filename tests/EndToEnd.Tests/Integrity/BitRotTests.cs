using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Flips one bit in an SST file of a running member.</summary>
[Soak(Shard.Integrity)]
public sealed class BitRotTests
{
    const int ValueBytes = 1 << 20;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_corrupt_leader_recovers_and_does_not_send_its_corruption_to_a_follower_in_a_snapshot()
    {
        // This much data makes the leader flush its state and truncate its log.
        const int Values = 70;
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            Token,
            null,
            "--snapshot-catchup-entries=2",
            "--snapshot-catchup-bytes=0"
        );
        var leader = await cluster.LeaderAsync(Token);
        var behind = cluster.Members.First(member => member != leader);
        await behind.StopAsync();
        await FillAsync(leader, Values);
        leader = await cluster.LeaderAsync(Token);
        await CorruptAsync(leader);

        behind.Start();
        await UntilAsync(async () =>
        {
            var hashes = new HashSet<uint>();
            foreach (var member in cluster.Members)
            {
                if (await StatusOfAsync(member, "/health") != HttpStatusCode.OK)
                    return false;
                hashes.Add((await MaintenanceOf(member).HashKVAsync(new(), cancellationToken: Token)).Hash);
            }
            return hashes.Count == 1 && (await leader.StatusAsync(Token)).Errors.Count == 0;
        });

        Assert.Contains("detected corruption", leader.Log(), StringComparison.Ordinal);
        Assert.Contains("installed snapshot", behind.Log(), StringComparison.Ordinal);
        Assert.DoesNotContain("detected corruption", behind.Log(), StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", cluster.Logs(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sole_corrupt_member_reports_it_rejects_backups_and_serves_intact_data_across_restarts()
    {
        const int Values = 4;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        await FillAsync(member, Values);
        await CorruptAsync(member);

        using (var backup = MaintenanceOf(member).Snapshot(new(), cancellationToken: Token))
        {
            var failure = await Assert.ThrowsAsync<RpcException>(() => backup.ResponseStream.MoveNext(Token));
            Assert.Equal(StatusCode.DataLoss, failure.StatusCode);
        }
        await UntilAsync(() =>
            Task.FromResult(Directory.GetFiles(member.DataDirectory, "index", SearchOption.AllDirectories).Length > 0)
        );
        member.Kill();
        member.Start();
        await UntilAsync(async () => await StatusOfAsync(member, "/readyz?degraded=true") == HttpStatusCode.OK);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOfAsync(member, "/health"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOfAsync(member, "/readyz"));
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(member, "/livez"));
        var alarms = await MaintenanceOf(member).AlarmAsync(new(), cancellationToken: Token);
        Assert.Equal(AlarmType.Corrupt, Assert.Single(alarms.Alarms).Alarm);
        Assert.Equal(StatusCode.DataLoss, await ReadAsync(member, new() { Key = Key(0) }));
        Assert.Equal(StatusCode.DataLoss, await ReadAsync(member, new() { Key = Key(0), RangeEnd = Key(Values) }));
        Assert.Equal(StatusCode.OK, await ReadAsync(member, new() { Key = Key(Values - 1) }));
        await FillAsync(member, 1);
        Assert.Equal(StatusCode.OK, await ReadAsync(member, new() { Key = Key(0) }));
        Assert.Contains("/StateUnrepairable\"", member.Log(), StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", member.Log(), StringComparison.Ordinal);
    }

    static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number:d3}");

    static Maintenance.MaintenanceClient MaintenanceOf(MemberProcess member) => new(member.Channel);

    static async Task FillAsync(MemberProcess member, int values)
    {
        var (kv, random, value) = (new KV.KVClient(member.Channel), new Random(1), new byte[ValueBytes]);
        for (var i = 0; i < values; i++)
        {
            random.NextBytes(value);
            await kv.PutAsync(new() { Key = Key(i), Value = ByteString.CopyFrom(value) }, cancellationToken: Token);
        }
    }

    /// <summary>Flips a bit in the first value of the largest SST file.</summary>
    static async Task CorruptAsync(MemberProcess member)
    {
        await MaintenanceOf(member).DefragmentAsync(new(), cancellationToken: Token);
        var tables = new DirectoryInfo(member.DataDirectory).GetFiles("*.sst", SearchOption.AllDirectories);
        var path = tables.MaxBy(table => table.Length)!.FullName;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var content = new byte[1];
        await RandomAccess.ReadAsync(file, content, ValueBytes / 2, Token);
        content[0] ^= 1;
        await RandomAccess.WriteAsync(file, content, ValueBytes / 2, Token);
    }

    static async Task<StatusCode> ReadAsync(MemberProcess member, RangeRequest request)
    {
        try
        {
            await new KV.KVClient(member.Channel).RangeAsync(request, cancellationToken: Token);
            return StatusCode.OK;
        }
        catch (RpcException e)
        {
            return e.StatusCode;
        }
    }

    static async Task<HttpStatusCode> StatusOfAsync(MemberProcess member, string path)
    {
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri(member.ClientUrl + path), Token);
        return response.StatusCode;
    }

    static Task<bool> UntilAsync(Func<Task<bool>> condition) =>
        Wait.ForAsync(
            condition,
            isMet => isMet,
            TimeSpan.FromMinutes(1),
            isTransient: e => e is RpcException or HttpRequestException
        );
}
