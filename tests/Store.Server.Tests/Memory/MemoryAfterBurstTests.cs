using System.Globalization;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed class MemoryAfterBurstTests
{
    const long MiB = 1 << 20;
    const int Puts = 800;
    const int ValueBytes = 32 << 10;
    const long BurstBytes = Puts * ValueBytes;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.Memory)]
    public async Task A_member_with_light_traffic_returns_the_memory_of_a_burst_and_keeps_its_history()
    {
        await using var store = await MemberProcess.StartSingleAsync(
            "--snapshot-catchup-entries=10",
            LongKeys.LargeBudget
        );
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var kv = new KV.KVClient(channel);
        var (key, value) = (ByteString.CopyFromUtf8("key"), ByteString.CopyFrom(new byte[ValueBytes]));
        var first = await kv.PutAsync(new() { Key = key, Value = value }, cancellationToken: Token);
        var before = AnonymousBytes(store);
        await Parallel.ForAsync(0, Puts, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (_, _) =>
            await kv.PutAsync(new() { Key = key, Value = value }, cancellationToken: Token)
        );
        Assert.InRange(AnonymousBytes(store) - before, BurstBytes, long.MaxValue);

        for (var polls = 0; AnonymousBytes(store) - before is > BurstBytes / 2 and var growth; polls++)
        {
            Assert.True(polls < 240, $"{growth / MiB} MiB were not returned");
            await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("lease") }, cancellationToken: Token);
            await Task.Delay(250, Token);
        }
        var old = await kv.RangeAsync(new() { Key = key, Revision = first.Header.Revision }, cancellationToken: Token);
        Assert.Equal(value, Assert.Single(old.Kvs).Value);
    }

    static long AnonymousBytes(MemberProcess store)
    {
        var line = File.ReadLines($"/proc/{store.ProcessId}/status")
            .Single(line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
        return long.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture) << 10;
    }
}
