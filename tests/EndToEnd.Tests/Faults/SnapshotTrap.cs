using System.Net;
using System.Net.Sockets;

namespace EndToEnd.Tests;

/// <summary>Proxies in front of the peer ports that freeze one snapshot connection at the beginning of a chosen round,
/// whichever member has dialed it. All other connections are forwarded.</summary>
sealed class SnapshotTrap : IAsyncDisposable
{
    readonly CancellationTokenSource stopping = new();
    readonly Task accepting;
    Catch? armed;

    /// <param name="targets">For each port to listen on, the port behind it.</param>
    public SnapshotTrap(IReadOnlyDictionary<int, int> targets) =>
        accepting = Task.WhenAll(targets.Select(route => AcceptAsync(route.Key, route.Value)));

    /// <summary>Each round begins with the list of the checkpoint's files.</summary>
    static ReadOnlySpan<byte> RoundHeader => " CURRENT\n"u8;

    /// <summary>Completes when a transfer reaches the round. Its connection then forwards nothing, not even a
    /// close, until the returned action resets it.</summary>
    public Task<Action> CatchAsync(int round) =>
        (armed = new(round, new(TaskCreationOptions.RunContinuationsAsynchronously))).Caught.Task;

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await accepting;
        stopping.Dispose();
    }

    async Task AcceptAsync(int port, int target)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var connections = new List<Task>();
        try
        {
            while (true)
                connections.Add(ForwardAsync(await listener.AcceptTcpClientAsync(stopping.Token), target));
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task ForwardAsync(TcpClient accepted, int target)
    {
        using var from = accepted;
        using var to = new TcpClient { NoDelay = true };
        using var frozen = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        from.NoDelay = true;
        await to.ConnectAsync(IPAddress.Loopback, target, stopping.Token);
        var first = await Task.WhenAny(
            CopyUntilCaughtAsync(from.GetStream(), to.GetStream(), frozen.Token),
            CopyUntilCaughtAsync(to.GetStream(), from.GetStream(), frozen.Token)
        );
        if (await first is not { } caught)
            return;
        await frozen.CancelAsync();
        var reset = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        caught.Caught.SetResult(reset.SetResult);
        await reset.Task.WaitAsync(stopping.Token);
    }

    /// <returns>Null if the connection was closed.</returns>
    async Task<Catch?> CopyUntilCaughtAsync(NetworkStream from, NetworkStream to, CancellationToken frozen)
    {
        // The end of the previous read stays in front, because a header can span two reads.
        var (buffer, kept, round) = (new byte[256 << 10], RoundHeader.Length - 1, 0);
        while (await from.ReadAsync(buffer.AsMemory(kept), frozen) is > 0 and var count)
        {
            round += buffer.AsSpan(0, kept + count).Count(RoundHeader);
            if (Volatile.Read(ref armed)?.Round <= round && Interlocked.Exchange(ref armed, null) is { } caught)
                return caught;
            await to.WriteAsync(buffer.AsMemory(kept, count), frozen);
            buffer.AsSpan(count, kept).CopyTo(buffer);
        }
        return null;
    }

    sealed record Catch(int Round, TaskCompletionSource<Action> Caught);
}
