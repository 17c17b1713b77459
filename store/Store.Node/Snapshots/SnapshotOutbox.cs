using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Snapshots;

/// <summary>Sends the whole state to members that the log no longer reaches back to: one at a time for each, on a
/// connection of its own. A large state goes in rounds (<see cref="SnapshotSender"/>). A transfer ends with the
/// <see cref="Leadership"/> in which it began, or when the receiver falls silent.</summary>
/// <param name="lastRoundBytes">So much may be on its way while the log waits for the member.</param>
sealed class SnapshotOutbox(
    PeerNetwork network,
    ReplicaLoop loop,
    Func<OutgoingSnapshot> create,
    long lastRoundBytes,
    ILogger logger
)
{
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
        catch (Exception e) when (e is StorageException || PeerServer.EndsConnection(e))
        {
            SnapshotLog.SnapshotNotSent(logger, to.ToString(), IndexFor(to).Value, e.Message);
        }
        finally
        {
            (delivered ? SnapshotMetrics.Sent : SnapshotMetrics.SendFailures).Of(("To", to.ToString())).Add();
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
        var leadership = loop.Leadership;
        SnapshotLog.SnapshotSending(logger, to.ToString(), loop.View.Applied.Value);
        await using var connection = await network.DialAsync(to, PeerChannel.Snapshot, cancellationToken);
        var input = PipeReader.Create(connection, new(leaveOpen: true));
        await using var channel = new FrameChannel(
            input,
            connection,
            PeerNetwork.BytesSentTo(to),
            network.Time,
            cancellationToken
        );
        await using var ending = leadership.Ended.Register(() => channel.Abort("the leader or the term changed"));
        var taken = AwaitTakenAsync(channel);
        try
        {
            var sender = new SnapshotSender(lastRoundBytes);
            var rounds = await SendRoundsAsync(to, leadership.Term, sender, channel);
            if (!await taken)
                throw new IOException(channel.AbortReason ?? "the member is stopping");
            var took = (long)Stopwatch.GetElapsedTime(started).TotalMilliseconds;
            SnapshotLog.SnapshotSent(logger, to.ToString(), IndexFor(to).Value, sender.SentBytes, rounds, took);
        }
        catch (OperationCanceledException e) when (channel.AbortReason is { } reason)
        {
            throw new IOException(reason, e);
        }
        finally
        {
            channel.Abort("the transfer has ended");
            await taken;
        }
    }

    /// <returns>The number of rounds.</returns>
    async Task<int> SendRoundsAsync(NodeId to, Term term, SnapshotSender sender, FrameChannel channel)
    {
        var begin = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(begin, term.Value);
        await channel.SendAsync(FrameType.SnapshotBegin, begin, channel.Aborted);
        var rounds = 1;
        while (!await SendRoundAsync(to, term, sender, channel))
            rounds++;
        await channel.SendAsync(FrameType.SnapshotPiece, sender.End(), channel.Aborted);
        await channel.SendAsync(FrameType.SnapshotEnd, default, channel.Aborted);
        return rounds;
    }

    /// <returns>True if it was the last round.</returns>
    async Task<bool> SendRoundAsync(NodeId to, Term term, SnapshotSender sender, FrameChannel channel)
    {
        using var snapshot = await Task.Run(create, channel.Aborted);
        // The loop publishes a new term only at the end of the turn, possibly after an apply in that term.
        if (snapshot.Metadata.Term > term)
            throw new IOException("the term changed");
        var isLast = sender.IsLastRound(snapshot);
        // A large last round races against the limit of the log.
        var hurries = isLast && !sender.IsSmallRound(snapshot);
        KeepLog(to, snapshot.Metadata.Index);
        var pace = new SnapshotThrottle(Written, Environment.ProcessorCount, TimeProvider.System);
        var stepped = sender.SentBytes;
        foreach (var piece in sender.Round(snapshot))
        {
            await channel.SendAsync(FrameType.SnapshotPiece, piece, channel.Aborted);
            // A fast receiver never makes the sender wait. Requests that arrived meanwhile get the thread first.
            await Task.Yield();
            if (hurries || sender.SentBytes - stepped < StepBytes)
                continue;
            await Task.Delay(pace.WaitAfter(sender.SentBytes - stepped), channel.Aborted);
            stepped = sender.SentBytes;
            if (!isLast)
                KeepLog(to, loop.View.Applied);
        }
        if (!isLast && await loop.AskAsync(MayContinue).WaitAsync(channel.Aborted))
            return false;
        KeepLog(to, snapshot.Metadata.Index);
        return true;

        static bool MayContinue(Replica replica) => replica.IsLeader && !replica.IsStateInDoubt;
    }

    (ulong Entries, long Bytes) Written() => (loop.View.Applied.Value, loop.View.TotalPutBytes);

    /// <summary>Listens to the receiver during the whole transfer, and aborts it if the connection fails.</summary>
    /// <returns>True once the receiver has confirmed the snapshot.</returns>
    static async Task<bool> AwaitTakenAsync(FrameChannel channel)
    {
        try
        {
            await foreach (var (type, _) in channel.ReceiveAsync(channel.Aborted))
            {
                if (type == FrameType.SnapshotTaken)
                    return true;
            }
            channel.Abort("the member closed the connection before it had taken the snapshot");
        }
        catch (Exception e) when (PeerServer.EndsConnection(e))
        {
            channel.Abort(e.Message);
        }
        return false;
    }
}
