using Store.Api.Watches;
using Xunit;

namespace Store.Server.Tests;

public sealed class AsyncAutoResetEventTests
{
    [Fact]
    public async Task Multiple_signals_before_a_wait_release_only_one_wait()
    {
        var signal = new AsyncAutoResetEvent();
        signal.Set();
        signal.Set();
        await signal.WaitAsync();
        var waiting = signal.WaitAsync();
        Assert.False(waiting.IsCompleted);
        signal.Set();
        await waiting;
    }

    [Fact]
    public async Task No_signal_is_lost_between_two_threads()
    {
        var signal = new AsyncAutoResetEvent();
        var (written, seen) = (0, 0);
        const int LastValue = 200_000;
        var writer = Task.Run(
            () =>
            {
                for (var i = 1; i <= LastValue; i++)
                {
                    Volatile.Write(ref written, i);
                    signal.Set();
                }
            },
            TestContext.Current.CancellationToken
        );
        while (seen < LastValue)
        {
            await signal.WaitAsync();
            seen = Volatile.Read(ref written);
        }
        await writer;
    }
}
