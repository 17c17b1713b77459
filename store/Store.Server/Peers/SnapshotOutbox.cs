using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.Storage;

namespace Store.Server;

/// <summary>Sends the whole state to members that the log no longer reaches back to: one at a time for each, on a
/// connection of its own. A large state goes in rounds (<see cref="SnapshotSender"/>).</summary>
/// <param name="lastRoundBytes">So much may be on its way while the log waits for the member.</param>
sealed class SnapshotOutbox(
    PeerNetwork network,
    ReplicaLoop loop,
    Func<OutgoingSnapshot> create,
    long lastRoundBytes,
    ILogger logger
)
{
    /// <summary>A member that takes nothing for so long will not take the rest.</summary>
    static readonly TimeSpan StallMax = TimeSpan.FromSeconds(60);

    /// <summary>After so many bytes the sender keeps its pace, and lets go of log that nobody needs.</summary>
    const int StepBytes = 1 << 20;

    readonly Lock gate = new();

    /// <summary>What the snapshots stand for at least; null until that is known.</summary>
    readonly Dictionary<NodeId, LogIndex?> underWay = [];

    /// <summary>Returns at once; the replica is told what came of it.</summary>
    public void Send(NodeId to, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (!underWay.TryAdd(to, null))
            {
                // Whoever asks may not know of it: it was begun for another reason, or in an earlier term.
                if (underWay[to] is { } index)
                    KeepLog(to, index);
                return;
            }
        }
        _ = Task.Run(() => RunAsync(to, cancellationToken), CancellationToken.None);
    }

    async Task RunAsync(NodeId to, CancellationToken cancellationToken)
    {
        var delivered = false;
        try
        {
            if (!network.IsConnected(to))
                throw new IOException("the member is away");
            await SendAsync(to, cancellationToken);
            delivered = true;
        }
        catch (Exception e)
            when (e
                    is IOException
                        or SocketException
                        or InvalidDataException
                        or StorageException
                        or OperationCanceledException
                        or ObjectDisposedException
            )
        {
            Log.SnapshotNotSent(logger, to.ToString(), IndexFor(to).Value, e.Message);
        }
        finally
        {
            (delivered ? StoreMetrics.SnapshotsSent : StoreMetrics.SnapshotSendFailures).Add(
                1,
                new KeyValuePair<string, object?>("To", to.ToString())
            );
            // Within the lock: else the next one could be made before the end of this one is told.
            lock (gate)
            {
                var index = IndexFor(to);
                underWay.Remove(to);
                loop.Post(replica => replica.ReportSnapshot(to, index, delivered));
            }
        }
    }

    LogIndex IndexFor(NodeId to)
    {
        lock (gate)
            return underWay[to] ?? LogIndex.Zero;
    }

    /// <summary>The member will need the log behind the index, and nothing before.</summary>
    void KeepLog(NodeId to, LogIndex behind)
    {
        lock (gate)
        {
            underWay[to] = behind;
            loop.Post(replica => replica.ReportSnapshotMade(to, behind));
        }
    }

    async Task SendAsync(NodeId to, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        Log.SnapshotSending(logger, to.ToString(), loop.View.Applied.Value);
        await using var connection = await network.DialAsync(to, PeerChannel.Snapshot, cancellationToken);
        using var frames = new Frames(connection, PeerNetwork.BytesSentTo(to), cancellationToken);
        var sender = new SnapshotSender(lastRoundBytes);
        var rounds = 1;
        while (!await SendRoundAsync(to, sender, frames))
            rounds++;
        await frames.SendAsync(FrameType.SnapshotPiece, sender.End());
        await frames.SendAsync(FrameType.SnapshotEnd, default);
        await AwaitTakenAsync(connection, frames.Stalled);
        var took = (long)Stopwatch.GetElapsedTime(started).TotalMilliseconds;
        Log.SnapshotSent(logger, to.ToString(), IndexFor(to).Value, sender.SentBytes, rounds, took);
    }

    /// <returns>True: it was the last one.</returns>
    async Task<bool> SendRoundAsync(NodeId to, SnapshotSender sender, Frames frames)
    {
        using var snapshot = await CreateAsync(frames);
        var isLast = sender.IsLastRound(snapshot);
        // A large last round races against the limit of the log.
        var hurries = isLast && !sender.IsSmallRound(snapshot);
        KeepLog(to, snapshot.Metadata.Index);
        await frames.TellAsync(Term.Max(loop.Status.Term, snapshot.Metadata.Term));
        var pace = new SnapshotPace(Written, Environment.ProcessorCount, TimeProvider.System);
        var stepped = sender.SentBytes;
        foreach (var piece in sender.Round(snapshot))
        {
            await frames.SendAsync(FrameType.SnapshotPiece, piece);
            if (hurries || sender.SentBytes - stepped < StepBytes)
                continue;
            await Task.Delay(pace.WaitAfter(sender.SentBytes - stepped), frames.Stalled);
            stepped = sender.SentBytes;
            if (!isLast)
                KeepLog(to, loop.View.Applied);
        }
        if (!isLast && await loop.AskAsync(static replica => replica.IsLeader && !replica.IsStateInDoubt))
            return false;
        KeepLog(to, snapshot.Metadata.Index);
        return true;
    }

    /// <summary>On a slow disk that takes long. The receiver hears meanwhile that the sender is still there.</summary>
    async Task<OutgoingSnapshot> CreateAsync(Frames frames)
    {
        var creating = Task.Run(create, CancellationToken.None);
        try
        {
            while (await Task.WhenAny(creating, Task.Delay(StallMax / 6, frames.Stalled)) != creating)
                await frames.TellAsync(loop.Status.Term);
        }
        catch
        {
            (await creating).Dispose();
            throw;
        }
        return await creating;
    }

    (ulong Entries, long Bytes) Written() => (loop.View.Applied.Value, loop.View.TotalPutBytes);

    static async Task AwaitTakenAsync(Stream connection, CancellationToken cancellationToken)
    {
        await foreach (
            var (type, _) in PeerFrames.EnumerateAsync(
                PipeReader.Create(connection, new(leaveOpen: true)),
                cancellationToken
            )
        )
        {
            if (type == FrameType.SnapshotTaken)
                return;
        }
        throw new IOException("the member closed the connection before it had taken the snapshot");
    }

    /// <summary>One frame at a time into the connection.</summary>
    sealed class Frames(Stream connection, Tally bytesSent, CancellationToken stopping) : IDisposable
    {
        readonly CancellationTokenSource stalled = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        readonly FrameBuffer frame = new();

        /// <summary>Ends when the last frame was sent too long ago.</summary>
        public CancellationToken Stalled => stalled.Token;

        public Task TellAsync(Term term)
        {
            var payload = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(payload, term.Value);
            return SendAsync(FrameType.SnapshotBegin, payload);
        }

        public async Task SendAsync(FrameType type, ReadOnlyMemory<byte> payload)
        {
            Stalled.ThrowIfCancellationRequested();
            frame.Clear();
            frame.BeginFrame(type);
            frame.Write(payload.Span);
            frame.EndFrame();
            stalled.CancelAfter(StallMax);
            await connection.WriteAsync(frame.WrittenMemory, Stalled);
            bytesSent.Add(frame.Count);
            // A fast receiver never makes the sender wait. Requests that have come meanwhile get the thread first.
            await Task.Yield();
        }

        public void Dispose() => stalled.Dispose();
    }
}
