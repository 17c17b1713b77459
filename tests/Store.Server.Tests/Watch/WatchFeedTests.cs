using Store.Api.Watches;
using Store.State;
using Xunit;

namespace Store.Server.Tests;

public sealed class WatchFeedTests
{
    /// <summary>A client's thread may be stopped by the system while it holds the lock, for as long as others have the
    /// processor.</summary>
    [Fact]
    public async Task Whoever_announces_a_change_does_not_wait_for_those_who_take_theirs()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var history = new ScriptedHistory();
        var feed = new WatchFeed(() => (history.Revision, history));
        var woken = new TaskCompletionSource();
        var stream = feed.Open(WatchLimits.Default, () => woken.TrySetResult());
        using var isHeld = new ManualResetEventSlim();
        using var mayGoOn = new ManualResetEventSlim();
        Action<WatchStream>[] requests =
        [
            watch => watch.Create(new(WatchRange.Of("k"u8, []), 0, 0)),
            _ =>
            {
                isHeld.Set();
                mayGoOn.Wait(cancellationToken);
            },
        ];
        var taking = Task.Run(() => feed.Take(stream, requests), cancellationToken);
        isHeld.Wait(cancellationToken);

        history.Put("k", [1]);
        feed.Announce();

        Assert.False(woken.Task.IsCompleted);
        mayGoOn.Set();
        await taking;
        await woken.Task.WaitAsync(TimeSpan.FromSeconds(30), cancellationToken);
    }
}
