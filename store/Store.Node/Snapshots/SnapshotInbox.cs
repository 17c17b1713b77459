using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.StateMachines;
using Store.Storage;
using Store.Storage.Snapshots;
using Frames = System.Collections.Generic.IAsyncEnumerator<(
    Store.Node.Peers.FrameType Type,
    System.ReadOnlyMemory<byte> Payload
)>;

namespace Store.Node.Snapshots;

/// <summary>
/// Receives snapshots from other members. Once a snapshot is durable, it is offered to the Raft core. If the core
/// accepts the snapshot, the replica loop retrieves it with <see cref="TakeAccepted"/>. If the core ignores the
/// snapshot because the log has caught up in the meantime, the snapshot is deleted.
/// <para>Only one snapshot is received at a time, to limit disk usage. A transfer is aborted as soon as this member
/// enters a later term or the sender stops responding (see <see cref="FrameChannel"/>).</para>
/// </summary>
sealed class SnapshotInbox(SnapshotStore store, ReplicaLoop loop, NodeId self, TimeProvider time, ILogger logger)
    : IDisposable
{
    /// <summary>
    /// The delay before the connection is closed when the disk is full. The delay throttles the sender, which retries
    /// as soon as the connection closes and flushes its state for every attempt.
    /// </summary>
    static readonly TimeSpan DiskFullDelay = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly SemaphoreSlim transferLock = new(1, 1);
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
            await channel.SendAsync(FrameType.SnapshotAck, default, channel.Aborted);
        }
        catch (Exception e)
        {
            SnapshotMetrics.ReceiveFailures.WithLabels(("From", from.ToString())).Add();
            if ((e is StorageException ? e.Message : channel.AbortReason) is not { } reason)
                throw;
            // The sender retries when the connection closes.
            SnapshotLog.SnapshotNotReceived(logger, from.ToString(), reason);
            if (e is StorageException { ExitCode: ExitCode.DiskFull })
                await Task.Delay(DiskFullDelay, time, cancellationToken);
        }
    }

    async Task TransferAsync(NodeId from, FrameChannel channel, Frames frames)
    {
        if (!await frames.MoveNextAsync() || frames.Current.Type != FrameType.SnapshotBegin)
            throw new InvalidDataException("the snapshot transfer does not start with the sender's term");
        var term = new Term(new PayloadReader(frames.Current.Payload).ReadUInt64());
        using var arrived = new CancellationTokenSource();
        var watching = AbortAfterAsync(term, channel, arrived.Token);
        try
        {
            await transferLock.WaitAsync(channel.Aborted);
            try
            {
                loop.Post(static replica => replica.ReportReceiveStarted());
                var received = await store.ReceiveAsync(ReadChunksAsync(from, frames), channel.Aborted);
                // Stop watching for term changes, because a fully received snapshot is valid in any term.
                await arrived.CancelAsync();
                Validate(received, new(from, self, term, received.Metadata));
                SnapshotLog.SnapshotReceived(logger, from.ToString(), received.Metadata.Index.Value);
                SnapshotMetrics.Received.WithLabels(("From", from.ToString())).Add();
                await OfferAsync(received, from, term);
            }
            finally
            {
                loop.Post(static replica => replica.ReportReceiveEnded());
                transferLock.Release();
            }
        }
        finally
        {
            await arrived.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Aborts the transfer when this member enters a later term. Losing contact with the leader within the same term
    /// does not abort it, because the transfer itself may delay heartbeats.
    /// </summary>
    async Task AbortAfterAsync(Term term, FrameChannel channel, CancellationToken arrived)
    {
        while (loop.Leadership is var current && current.Term <= term)
            await current.WaitForEndAsync(Timeout.InfiniteTimeSpan, time, arrived);
        channel.Abort($"the sender's term {term} has ended");
    }

    /// <summary>
    /// Returns the snapshot that the Raft core accepted. This method must be called in the same loop iteration in which
    /// the core accepted the snapshot.
    /// </summary>
    public ReceivedSnapshot TakeAccepted(SnapshotMetadata accepted)
    {
        lock (gate)
        {
            Invariant.Require(waiting is not null && waiting.Metadata.Index == accepted.Index);
            var snapshot = waiting;
            waiting = null;
            return snapshot;
        }
    }

    /// <summary>Validates a received snapshot, and deletes it if it is invalid.</summary>
    /// <exception cref="StorageException">The snapshot is invalid.</exception>
    static void Validate(ReceivedSnapshot received, Message.InstallSnapshot install)
    {
        try
        {
            if (MessageValidator.Validate(install) is { } error)
                throw new StorageException($"the received snapshot is invalid: {error}");
            SnapshotStore.Check(received, StoredMetadata.ReadAndValidate);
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
        // Run two queries to wait until the message has been fully processed. The first query may complete in the same
        // iteration that receives the message, before the effects of that iteration are executed.
        await loop.QueryAsync(_ => true);
        await loop.QueryAsync(_ => true);
        lock (gate)
        {
            if (waiting != received)
                return;
            waiting = null;
        }
        received.Dispose();
    }

    static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChunksAsync(NodeId from, Frames frames)
    {
        var bytesReceived = PeerNetwork.BytesReceivedFrom(from);
        while (await frames.MoveNextAsync() && frames.Current is (not FrameType.SnapshotEnd and var type, var payload))
        {
            bytesReceived.Add(payload.Length + FrameBuffer.HeaderBytes + 1);
            if (type != FrameType.SnapshotChunk)
                throw new InvalidDataException($"unexpected frame {type}");
            yield return payload;
        }
    }

    public void Dispose()
    {
        waiting?.Dispose();
        transferLock.Dispose();
    }
}
