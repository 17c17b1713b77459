using System.Net;
using System.Net.Sockets;

namespace EndToEnd.Tests;

/// <summary>
/// Proxies the peer ports and freezes one snapshot connection at the start of a chosen transfer round, regardless of
/// which member opened the connection. All other connections are forwarded normally.
/// </summary>
sealed class SnapshotInterceptor : IAsyncDisposable
{
    readonly CancellationTokenSource stopping = new();
    readonly Task accepting;
    Interception? armed;

    /// <param name="targets">Maps each listening port to its backend port.</param>
    public SnapshotInterceptor(IReadOnlyDictionary<int, int> targets) =>
        accepting = Task.WhenAll(targets.Select(route => AcceptAsync(route.Key, route.Value)));

    /// <summary>
    /// The byte sequence that identifies the start of a transfer round. It is part of the list of checkpoint files,
    /// which each round sends first.
    /// </summary>
    static ReadOnlySpan<byte> RoundHeader => " CURRENT\n"u8;

    /// <summary>
    /// Completes when a transfer reaches the given round. From then on, the proxy forwards nothing on that connection,
    /// not even a disconnect. Call the returned action to reset the connection.
    /// </summary>
    public Task<Action> InterceptAsync(int round) =>
        (armed = new(round, new(TaskCreationOptions.RunContinuationsAsynchronously))).Intercepted.Task;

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
            CopyUntilInterceptedAsync(from.GetStream(), to.GetStream(), frozen.Token),
            CopyUntilInterceptedAsync(to.GetStream(), from.GetStream(), frozen.Token)
        );
        if (await first is not { } caught)
            return;
        await frozen.CancelAsync();
        var reset = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        caught.Intercepted.SetResult(reset.SetResult);
        await reset.Task.WaitAsync(stopping.Token);
    }

    /// <returns>The interception that was triggered, or <c>null</c> if the connection was closed.</returns>
    async Task<Interception?> CopyUntilInterceptedAsync(NetworkStream from, NetworkStream to, CancellationToken frozen)
    {
        // Keep the end of the previous read at the start of the buffer, because a header can span two reads.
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

    sealed record Interception(int Round, TaskCompletionSource<Action> Intercepted);
}
