using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Raft;
using Store.State.Replicas;
using Store.Storage;
using Store.Storage.Snapshots;

namespace Store.Node.Snapshots;

/// <summary>
/// Sends snapshots to members that have fallen behind the start of the Raft log. Each member receives one snapshot at a
/// time, on a dedicated connection. A large state is sent in multiple rounds (see <see cref="SnapshotSender"/>). A
/// transfer is aborted if the term or the leader changes (see <see cref="Leadership"/>), or if the receiver stops
/// responding.
/// </summary>
/// <param name="lastRoundBytes">
/// The size threshold for the last round. A round that does not exceed this size completes the transfer. During the
/// last round, the sender retains the log entries that the member will need.
/// </param>
sealed class SnapshotOutbox(
    PeerNetwork network,
    ReplicaLoop loop,
    Func<OutgoingSnapshot> create,
    long lastRoundBytes,
    ILogger logger
)
{
    /// <summary>
    /// The number of bytes after which the sender applies the rate limit and releases log entries that are no longer
    /// needed.
    /// </summary>
    const int StepBytes = 1 << 20;

    readonly Lock gate = new();

    /// <summary>
    /// Maps each member that is receiving a snapshot to a lower bound for the snapshot's log index. The value is
    /// <c>null</c> until the index is known.
    /// </summary>
    readonly Dictionary<NodeId, LogIndex?> inProgress = [];

    /// <summary>Starts a transfer in the background. The result is reported to the replica.</summary>
    public void Send(NodeId to, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (!inProgress.TryAdd(to, null))
            {
                // Report the running transfer to the replica. The replica may not know about it if it was started for
                // another reason or in an earlier term.
                if (inProgress[to] is { } index)
                    RetainLog(to, index);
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
                throw new IOException("the member is not connected");
            await SendAsync(to, cancellationToken);
            delivered = true;
        }
        catch (Exception e) when (e is StorageException || PeerServer.IsConnectionClosure(e))
        {
            SnapshotLog.SnapshotNotSent(logger, to.ToString(), IndexFor(to).Value, e.Message);
        }
        finally
        {
            (delivered ? SnapshotMetrics.Sent : SnapshotMetrics.SendFailures).WithLabels(("To", to.ToString())).Add();
            // Report under the lock. Otherwise, the next transfer could start before the result of this one is
            // reported.
            lock (gate)
            {
                var index = IndexFor(to);
                inProgress.Remove(to);
                loop.Post(replica => replica.ReportSnapshot(to, index, delivered));
            }
        }
    }

    LogIndex IndexFor(NodeId to)
    {
        lock (gate)
            return inProgress[to] ?? LogIndex.Zero;
    }

    /// <summary>
    /// Retains the log entries after <paramref name="afterIndex"/> until the member has received them. The member does
    /// not need any earlier entries.
    /// </summary>
    void RetainLog(NodeId to, LogIndex afterIndex)
    {
        lock (gate)
        {
            inProgress[to] = afterIndex;
            loop.Post(replica => replica.ReportSnapshotCreated(to, afterIndex));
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
        var acknowledged = WaitForAckAsync(channel);
        try
        {
            var sender = new SnapshotSender(lastRoundBytes);
            var rounds = await SendRoundsAsync(to, leadership.Term, sender, channel);
            if (!await acknowledged)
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
            await acknowledged;
        }
    }

    /// <summary>Sends all rounds of a snapshot and returns the number of rounds.</summary>
    async Task<int> SendRoundsAsync(NodeId to, Term term, SnapshotSender sender, FrameChannel channel)
    {
        var begin = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(begin, term.Value);
        await channel.SendAsync(FrameType.SnapshotBegin, begin, channel.Aborted);
        var rounds = 1;
        while (!await SendRoundAsync(to, term, sender, channel))
            rounds++;
        await channel.SendAsync(FrameType.SnapshotChunk, sender.End(), channel.Aborted);
        await channel.SendAsync(FrameType.SnapshotEnd, default, channel.Aborted);
        return rounds;
    }

    /// <summary>Sends one round of a snapshot and returns whether it was the last.</summary>
    async Task<bool> SendRoundAsync(NodeId to, Term term, SnapshotSender sender, FrameChannel channel)
    {
        using var snapshot = await Task.Run(create, channel.Aborted);
        // The snapshot may contain an entry from a later term. The replica loop can apply such an entry before it
        // publishes the new term at the end of the iteration.
        if (snapshot.Metadata.Term > term)
            throw new IOException("the term changed");
        var isLast = sender.IsLastRound(snapshot);
        // A large last round is not throttled, because it must finish before the log reaches its size limit.
        var skipThrottle = isLast && !sender.IsSmallRound(snapshot);
        RetainLog(to, snapshot.Metadata.Index);
        var throttle = new SnapshotThrottle(WriteTotals, Environment.ProcessorCount, TimeProvider.System);
        var stepped = sender.SentBytes;
        foreach (var chunk in sender.Round(snapshot))
        {
            await channel.SendAsync(FrameType.SnapshotChunk, chunk, channel.Aborted);
            // Yield the thread to waiting requests, because the sender never blocks if the receiver is fast.
            await Task.Yield();
            if (skipThrottle || sender.SentBytes - stepped < StepBytes)
                continue;
            await Task.Delay(throttle.WaitAfter(sender.SentBytes - stepped), channel.Aborted);
            stepped = sender.SentBytes;
            if (!isLast)
                RetainLog(to, loop.View.Applied);
        }
        if (!isLast && await loop.QueryAsync(CanContinue).WaitAsync(channel.Aborted))
            return false;
        RetainLog(to, snapshot.Metadata.Index);
        return true;

        static bool CanContinue(Replica replica) => replica.IsLeader && !replica.IsStateSuspect;
    }

    (ulong Entries, long Bytes) WriteTotals() => (loop.View.Applied.Value, loop.View.TotalPutBytes);

    /// <summary>
    /// Reads from the receiver for the duration of the transfer, and aborts the transfer if the connection fails.
    /// </summary>
    /// <returns><c>true</c> if the receiver acknowledged the snapshot.</returns>
    static async Task<bool> WaitForAckAsync(FrameChannel channel)
    {
        try
        {
            await foreach (var (type, _) in channel.ReceiveAsync(channel.Aborted))
            {
                if (type == FrameType.SnapshotAck)
                    return true;
            }
            channel.Abort("the member closed the connection before acknowledging the snapshot");
        }
        catch (Exception e) when (PeerServer.IsConnectionClosure(e))
        {
            channel.Abort(e.Message);
        }
        return false;
    }
}
