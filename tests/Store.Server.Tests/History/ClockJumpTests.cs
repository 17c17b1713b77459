using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests a real member whose wall clock is changed with libfaketime while it runs.</summary>
[Soak(Shard.History)]
public sealed class ClockJumpTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restore_to_a_point_in_time_is_correct_after_the_clock_jumps_a_year_ahead_and_back()
    {
        using var clock = new FakeWallClock();
        await using var store = await MemberProcess.StartSingleWithAsync(clock.Variables);
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var (keys, history) = (new KV.KVClient(channel), new HistoryService.HistoryServiceClient(channel));
        async Task<long> NewestTimeAsync() =>
            (await history.BoundsAsync(new(), cancellationToken: Token)).Newest.TimeMs;
        async Task PutAsync(string value)
        {
            await keys.PutAsync(new() { Key = Text("key"), Value = Text(value) }, cancellationToken: Token);
            // Until its timestamp is recorded, the latest revision is reported with the current time.
            for (var last = 0L; await NewestTimeAsync() is var time && time != last; last = time)
                await Task.Delay(100, Token);
        }

        await PutAsync("first");
        clock.SetOffset(TimeSpan.FromDays(365));
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        await PutAsync("stale");
        Assert.True(await NewestTimeAsync() > DateTimeOffset.UtcNow.AddDays(300).ToUnixTimeMilliseconds());
        clock.SetOffset(TimeSpan.Zero);
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        await PutAsync("wanted");
        var recoveryTime = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await keys.DeleteRangeAsync(new() { Key = Text("key") }, cancellationToken: Token);

        using var restore = history.Restore(
            new()
            {
                Key = Text("key"),
                To = new() { TimeMs = recoveryTime },
            },
            cancellationToken: Token
        );
        while (await restore.ResponseStream.MoveNext(Token)) { }
        var restored = await keys.RangeAsync(new() { Key = Text("key") }, cancellationToken: Token);
        Assert.Equal("wanted", Assert.Single(restored.Kvs).Value.ToStringUtf8());
    }
}
