using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Protocol;
using Store.Raft;
using Store.State;
using Store.Storage;
using Frames = System.Collections.Generic.IAsyncEnumerator<(
    Store.Node.Peers.FrameType Type,
    System.ReadOnlyMemory<byte> Payload
)>;

namespace Store.Node.Snapshots;

/// <summary>
/// Takes in snapshots of the whole state. Once one is durable the core is told; when the core accepts it the loop asks
/// for it by its point (<see cref="Take"/>). A snapshot that the core does not want, because the log caught up
/// meanwhile, is thrown away.
/// <para>
/// One snapshot is received at a time, to bound the disk space. A transfer gives up its place as soon as this member
/// enters a later term, or when its sender falls silent (<see cref="FrameChannel"/>).
/// </para>
/// </summary>
sealed class SnapshotInbox(SnapshotStore store, ReplicaLoop loop, NodeId self, TimeProvider time, ILogger logger)
    : IDisposable
{
    /// <summary>The sender retries as soon as the connection closes, and flushes its state for every attempt.</summary>
    static readonly TimeSpan DiskFullPause = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly SemaphoreSlim oneAtATime = new(1, 1);
    ReceivedSnapshot? waiting;

    public async Task ReceiveAsync(
        NodeId from,
        PipeReader input,
        PipeWriter output,
        CancellationToken cancellationToken
    )
    {
        await using var channel = new FrameChannel(
            input,
            output.AsStream(leaveOpen: true),
            PeerNetwork.BytesSentTo(from),
            time,
            cancellationToken
        );
        try
        {
            await using var frames = channel.ReceiveAsync(channel.Aborted).GetAsyncEnumerator(channel.Aborted);
            await TransferAsync(from, channel, frames);
            await channel.SendAsync(FrameType.SnapshotTaken, default, channel.Aborted);
        }
        catch (Exception e)
        {
            SnapshotMetrics.ReceiveFailures.Of(("From", from.ToString())).Add();
            if ((e is StorageException ? e.Message : channel.AbortReason) is not { } reason)
                throw;
            // The sender sees the connection close and tries again.
            SnapshotLog.SnapshotNotReceived(logger, from.ToString(), reason);
            if (e is StorageException { ExitCode: ExitCode.DiskFull })
                await Task.Delay(DiskFullPause, time, cancellationToken);
        }
    }

    async Task TransferAsync(NodeId from, FrameChannel channel, Frames frames)
    {
        if (!await frames.MoveNextAsync() || frames.Current.Type != FrameType.SnapshotBegin)
            throw new InvalidDataException("the snapshot does not begin with its term");
        var term = new Term(new PayloadReader(frames.Current.Payload).Long());
        using var arrived = new CancellationTokenSource();
        var watching = AbortAfterAsync(term, channel, arrived.Token);
        try
        {
            await oneAtATime.WaitAsync(channel.Aborted);
            try
            {
                loop.Post(static replica => replica.ReportReceiveStarted());
                var received = await store.ReceiveAsync(PiecesAsync(from, frames), channel.Aborted);
                // A complete snapshot is valid in every term.
                await arrived.CancelAsync();
                Check(received, new(from, self, term, received.Metadata));
                SnapshotLog.SnapshotReceived(logger, from.ToString(), received.Metadata.Index.Value);
                SnapshotMetrics.Received.Of(("From", from.ToString())).Add();
                await OfferAsync(received, from, term);
            }
            finally
            {
                loop.Post(static replica => replica.ReportReceiveEnded());
                oneAtATime.Release();
            }
        }
        finally
        {
            await arrived.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Losing sight of the leader within the term is no reason: the transfer itself may delay
    /// heartbeats.</summary>
    async Task AbortAfterAsync(Term term, FrameChannel channel, CancellationToken arrived)
    {
        while (loop.Leadership is var current && current.Term <= term)
            await current.WaitForEndAsync(Timeout.InfiniteTimeSpan, time, arrived);
        channel.Abort($"term {term} of its sender has ended");
    }

    /// <summary>The snapshot that the core has accepted; called in the turn in which it was.</summary>
    public ReceivedSnapshot Take(SnapshotMetadata accepted)
    {
        lock (gate)
        {
            Invariant.Require(waiting is not null && waiting.Metadata.Index == accepted.Index);
            var taken = waiting;
            waiting = null;
            return taken;
        }
    }

    /// <exception cref="StorageException">It is of no use.</exception>
    static void Check(ReceivedSnapshot received, Message.InstallSnapshot install)
    {
        try
        {
            if (MessageCheck.FlawOf(install) is { } flaw)
                throw new StorageException($"the received snapshot cannot be used: {flaw}");
            SnapshotStore.Check(received, StateMachine.CheckedPointOf);
        }
        catch
        {
            received.Dispose();
            throw;
        }
    }

    async Task OfferAsync(ReceivedSnapshot received, NodeId from, Term term)
    {
        lock (gate)
            waiting = received;
        loop.Receive([new Message.InstallSnapshot(from, self, term, received.Metadata)]);
        // The first answer may come in the turn that takes the message in; with the second the effects of that turn
        // have been carried out.
        await loop.AskAsync(_ => true);
        await loop.AskAsync(_ => true);
        lock (gate)
        {
            if (waiting != received)
                return;
            waiting = null;
        }
        received.Dispose();
    }

    static async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesAsync(NodeId from, Frames frames)
    {
        var bytesReceived = PeerNetwork.BytesReceivedFrom(from);
        while (await frames.MoveNextAsync() && frames.Current is (not FrameType.SnapshotEnd and var type, var payload))
        {
            bytesReceived.Add(payload.Length + FrameBuffer.HeaderBytes + 1);
            if (type != FrameType.SnapshotPiece)
                throw new InvalidDataException($"unexpected frame {type}");
            yield return payload;
        }
    }

    public void Dispose()
    {
        waiting?.Dispose();
        oneAtATime.Dispose();
    }
}
