using System.Collections.Concurrent;
using System.IO.Pipelines;
using Store.Raft;

namespace Store.Node.Peers;

/// <summary>
/// Sends requests to one member over a single connection, which is opened on the first request. Responses can arrive in
/// any order. If the connection fails, its pending requests complete without a response, and the next request opens a
/// new connection.
/// </summary>
sealed class PeerRpcClient(PeerNetwork network, NodeId id) : IAsyncDisposable
{
    readonly Lock gate = new();
    readonly CancellationTokenSource stopping = new();
    Connection? connection;
    Task serving = Task.CompletedTask;
    ulong lastNumber;

    public async Task<PeerRpcResponse?> CallAsync(
        PeerRpcRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var current = Connect();
        var number = Interlocked.Increment(ref lastNumber);
        var response = current.Pending[number] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await SendAsync().WaitAsync(timeout, network.Time, cancellationToken);
            return await response.Task.WaitAsync(timeout, network.Time, cancellationToken);
        }
        catch (Exception e) when (e is TimeoutException || PeerServer.IsConnectionClosure(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
        finally
        {
            current.Pending.TryRemove(number, out _);
        }

        async Task SendAsync() =>
            await (await current.Opened.Task).SendAsync(FrameType.Request, request.Encode(number), cancellationToken);
    }

    Connection Connect()
    {
        lock (gate)
        {
            if (connection is null)
            {
                var opening = connection = new();
                serving = Task.Run(() => ServeAsync(opening), CancellationToken.None);
            }
            return connection;
        }
    }

    async Task ServeAsync(Connection current)
    {
        try
        {
            await using var stream = await network.DialAsync(id, PeerChannel.Requests, stopping.Token);
            var input = PipeReader.Create(stream, new(leaveOpen: true));
            await using var channel = new FrameChannel(input, stream, bytesSent: null, network.Time, stopping.Token);
            current.Opened.SetResult(channel);
            await foreach (var (type, payload) in channel.ReceiveAsync(channel.Aborted))
            {
                if (type != FrameType.Response)
                    throw new InvalidDataException($"unexpected frame {type}");
                var (number, response) = PeerRpcResponse.Decode(payload);
                if (current.Pending.TryGetValue(number, out var pending))
                    pending.TrySetResult(response);
            }
        }
        catch (Exception e) when (PeerServer.IsConnectionClosure(e))
        {
            // The failure is reported to callers as a null response.
        }
        finally
        {
            lock (gate)
                connection = null;
            // Any request that is added after this point fails when it is sent, because the channel is closed.
            current.Opened.TrySetCanceled(CancellationToken.None);
            foreach (var pending in current.Pending.Values)
                pending.TrySetResult(null);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
    }

    sealed class Connection
    {
        public TaskCompletionSource<FrameChannel> Opened { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentDictionary<ulong, TaskCompletionSource<PeerRpcResponse?>> Pending { get; } = new();
    }
}
