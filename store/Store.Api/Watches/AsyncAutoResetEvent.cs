using System.Threading.Channels;

namespace Store.Api.Watches;

/// <summary>
/// An auto-reset event for a single waiter. The waiter's continuation never runs on the thread that calls
/// <see cref="Set"/>.
/// </summary>
sealed class AsyncAutoResetEvent
{
    readonly Channel<bool> signal = Channel.CreateBounded<bool>(1);

    public void Set() => signal.Writer.TryWrite(true);

    public ValueTask<bool> WaitAsync() => signal.Reader.ReadAsync();
}
