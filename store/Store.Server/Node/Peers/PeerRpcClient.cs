using System.IO.Pipelines;
using System.Net.Sockets;
using Store.Raft;

namespace Store.Server;

/// <summary>What one member asks another outside of Raft. Values are on the wire.</summary>
enum PeerRpcMethod : byte
{
    /// <summary>lease id (8) -> error (its name), ttl (8).</summary>
    RenewLease = 1,

    /// <summary>lease id (8) -> error (its name), granted (8), remaining (8).</summary>
    LeaseTimeToLive = 2,

    /// <summary>kind (1), encoded MemberChange -> error (its name).</summary>
    ChangeMembership = 3,

    /// <summary>revision (8) -> error (its name), hash (8), compacted revision (8).</summary>
    HashKv = 4,

    /// <summary>To the leader, from a member that starts: compare what all members hold -> whether that was done
    /// (1).</summary>
    CompareContent = 5,
}

/// <summary>
/// Questions to one member over one connection, opened at the first of them. Many may be under way; answers come in any
/// order and find their question by number. When the connection breaks, or answers no pings any more, all of them are
/// answered with nothing, and the next question opens it again.
/// </summary>
sealed class PeerRpcClient(PeerNetwork network, NodeId id) : IAsyncDisposable
{
    readonly SemaphoreSlim writing = new(1, 1);
    readonly Lock gate = new();
    readonly Dictionary<ulong, TaskCompletionSource<PayloadReader?>> waiting = [];
    readonly CancellationTokenSource stopping = new();
    Stream? connection;
    ulong lastNumber;
    long lastHeardTimestamp;

    public async Task<PayloadReader?> AskAsync(
        Action<FrameBuffer> question,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var answer = new TaskCompletionSource<PayloadReader?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var number = Interlocked.Increment(ref lastNumber);
        var frame = new FrameBuffer();
        frame.BeginFrame(FrameType.Request);
        frame.WriteLong(number);
        question(frame);
        frame.EndFrame();
        lock (gate)
            waiting.Add(number, answer);
        try
        {
            await SendAsync(frame, cancellationToken).WaitAsync(timeout, network.Time, cancellationToken);
            return await answer.Task.WaitAsync(timeout, network.Time, cancellationToken);
        }
        catch (Exception e)
            when (e
                    is SocketException
                        or IOException
                        or InvalidDataException
                        or TimeoutException
                        or ObjectDisposedException
                || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            return null;
        }
        finally
        {
            lock (gate)
                waiting.Remove(number);
        }
    }

    async Task SendAsync(FrameBuffer frame, CancellationToken cancellationToken)
    {
        await writing.WaitAsync(cancellationToken);
        try
        {
            // Not the caller's token: a canceled write would break the connection for all other requests.
            connection ??= await ConnectAsync(stopping.Token);
            await connection.WriteAsync(frame.WrittenMemory, stopping.Token);
        }
        catch
        {
            await CloseAsync();
            throw;
        }
        finally
        {
            writing.Release();
        }
    }

    async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var stream = await network.DialAsync(id, PeerChannel.Requests, cancellationToken);
        Volatile.Write(ref lastHeardTimestamp, network.Time.GetTimestamp());
        _ = ServeAsync(stream);
        return stream;
    }

    async Task ServeAsync(Stream stream)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        try
        {
            var input = PipeReader.Create(stream, new(leaveOpen: true));
            await await Task.WhenAny(
                PeerFrames.ReadAsync(input, TakeAnswer, paused: null, ended.Token),
                PingAsync(stream, ended.Token)
            );
        }
        catch (Exception e)
            when (e
                    is IOException
                        or SocketException
                        or InvalidDataException
                        or OperationCanceledException
                        or TimeoutException
                        or ObjectDisposedException
            )
        {
            // Shows in the questions that stay without an answer.
        }
        finally
        {
            await ended.CancelAsync();
            await stream.DisposeAsync();
            Interlocked.CompareExchange(ref connection, null, stream);
            FailWaiting();
        }
    }

    async Task PingAsync(Stream stream, CancellationToken ended)
    {
        var ping = new FrameBuffer();
        ping.BeginFrame(FrameType.Ping);
        ping.EndFrame();
        using var timer = new PeriodicTimer(PeerLink.PingInterval, network.Time);
        while (await timer.WaitForNextTickAsync(ended))
        {
            if (network.Time.GetElapsedTime(Volatile.Read(ref lastHeardTimestamp)) > PeerLink.SilenceMax)
                throw new IOException("no answer to pings");
            // A dead connection may take no more bytes, and a question that waits for that keeps out the ping.
            await WriteAsync(stream, ping, ended).WaitAsync(PeerLink.SilenceMax, network.Time, ended);
        }
    }

    async Task WriteAsync(Stream stream, FrameBuffer frame, CancellationToken cancellationToken)
    {
        await writing.WaitAsync(cancellationToken);
        try
        {
            await stream.WriteAsync(frame.WrittenMemory, cancellationToken);
        }
        finally
        {
            writing.Release();
        }
    }

    bool TakeAnswer(FrameType type, ReadOnlyMemory<byte> payload)
    {
        Volatile.Write(ref lastHeardTimestamp, network.Time.GetTimestamp());
        if (type == FrameType.Pong)
            return true;
        if (type != FrameType.Response)
            throw new InvalidDataException($"unexpected frame {type}");
        var reader = new PayloadReader(payload);
        var number = reader.Long();
        lock (gate)
        {
            if (waiting.Remove(number, out var answer))
                answer.TrySetResult(reader);
        }
        return true;
    }

    void FailWaiting()
    {
        lock (gate)
        {
            foreach (var answer in waiting.Values)
                answer.TrySetResult(null);
            waiting.Clear();
        }
    }

    async ValueTask CloseAsync()
    {
        var broken = Interlocked.Exchange(ref connection, null);
        if (broken is not null)
            await broken.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await CloseAsync();
        stopping.Dispose();
        writing.Dispose();
    }
}
