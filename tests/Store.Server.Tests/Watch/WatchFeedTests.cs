using Store.Api.Watches;
using Store.State.Watch;
using Xunit;

namespace Store.Server.Tests;

public sealed class WatchFeedTests
{
    /// <summary>
    /// The operating system can preempt a client's thread while it holds the lock. The thread then keeps the lock for
    /// as long as other threads occupy the CPU.
    /// </summary>
    [Fact]
    public async Task Publishing_a_change_does_not_wait_for_a_watch_stream_that_holds_the_lock()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var history = new ScriptedHistory();
        var feed = new WatchFeed(() => (history.Revision, history));
        var woken = new TaskCompletionSource();
        var stream = feed.Open(WatchLimits.Default, () => woken.TrySetResult());
        using var lockHeld = new ManualResetEventSlim();
        using var release = new ManualResetEventSlim();
        Action<WatchStream>[] requests =
        [
            watch => watch.Create(new(WatchRange.Create("k"u8, []), 0, 0)),
            _ =>
            {
                lockHeld.Set();
                release.Wait(cancellationToken);
            },
        ];
        var taking = Task.Run(() => feed.Synchronize(stream, requests), cancellationToken);
        lockHeld.Wait(cancellationToken);

        history.Put("k", [1]);
        feed.NotifyPublished();

        Assert.False(woken.Task.IsCompleted);
        release.Set();
        await taking;
        await woken.Task.WaitAsync(TimeSpan.FromSeconds(30), cancellationToken);
    }
}
