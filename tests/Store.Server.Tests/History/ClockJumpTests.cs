using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests a real member whose wall clock is changed with libfaketime while it runs.</summary>
[Tier2]
public sealed class ClockJumpTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restore_to_a_point_in_time_is_correct_after_the_clock_jumps_a_year_ahead_and_back()
    {
        var library = Directory
            .GetDirectories("/usr/lib", "*-linux-gnu")
            .Select(directory => Path.Combine(directory, "faketime/libfaketimeMT.so.1"))
            .FirstOrDefault(File.Exists);
        Assert.True(library is not null, "faketime was not found. `make test-prerequisites` installs it.");
        var offset = Path.GetTempFileName();
        void SetClock(string value)
        {
            File.WriteAllText(offset + ".new", value);
            File.Move(offset + ".new", offset, overwrite: true);
        }
        SetClock("+0");
        await using var store = await MemberProcess.StartSingleWithAsync([
            ("LD_PRELOAD", library),
            ("FAKETIME_TIMESTAMP_FILE", offset),
            ("FAKETIME_CACHE_DURATION", "1"),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
            ("FAKETIME_FORCE_MONOTONIC_FIX", "0"),
        ]);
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
        SetClock("+365d");
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        await PutAsync("stale");
        Assert.True(await NewestTimeAsync() > DateTimeOffset.UtcNow.AddDays(300).ToUnixTimeMilliseconds());
        SetClock("+0");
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
        File.Delete(offset);
    }
}
