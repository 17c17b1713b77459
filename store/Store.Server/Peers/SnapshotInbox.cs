using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Server;

/// <summary>
/// Takes in snapshots of the whole state. Once one is durable the core is told; when the core accepts it the loop asks
/// for it by its point (<see cref="Take"/>). A snapshot that the core does not want, because the log caught up
/// meanwhile, is thrown away.
/// </summary>
sealed class SnapshotInbox(SnapshotStore store, ReplicaLoop loop, NodeId self, TimeProvider time, ILogger logger)
    : IDisposable
{
    /// <summary>A sender that is silent for so long is gone, whatever TCP believes. Others wait behind it.</summary>
    internal static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(60);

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
        await oneAtATime.WaitAsync(cancellationToken);
        try
        {
            var term = new StrongBox<Term>();
            var received = await store.ReceiveAsync(
                PiecesAsync(from, input, term, cancellationToken),
                cancellationToken
            );
            Check(received, new(from, self, term.Value, received.Metadata));
            Log.SnapshotReceived(logger, from.ToString(), received.Metadata.Index.Value);
            StoreMetrics.SnapshotsReceived.Add(1, new KeyValuePair<string, object?>("From", from.ToString()));
            await OfferAsync(received, from, term.Value);
            await ConfirmAsync(output, cancellationToken);
        }
        catch (Exception e)
        {
            StoreMetrics.SnapshotReceiveFailures.Add(1, new KeyValuePair<string, object?>("From", from.ToString()));
            var reason = e switch
            {
                StorageException => e.Message,
                OperationCanceledException when !cancellationToken.IsCancellationRequested =>
                    $"no piece of it has come for {SilenceMax.TotalSeconds} s",
                _ => null,
            };
            if (reason is null)
                throw;
            // The sender sees the connection end and tries again.
            Log.SnapshotNotReceived(logger, from.ToString(), reason);
        }
        finally
        {
            oneAtATime.Release();
        }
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

    async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesAsync(
        NodeId from,
        PipeReader input,
        StrongBox<Term> term,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var bytesReceived = PeerNetwork.BytesReceivedFrom(from);
        using var silence = new CancellationTokenSource(SilenceMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, silence.Token);
        await foreach (var (type, payload) in PeerFrames.EnumerateAsync(input, either.Token))
        {
            bytesReceived.Add(payload.Length + FrameBuffer.HeaderBytes + 1);
            switch (type)
            {
                case FrameType.SnapshotBegin:
                    term.Value = new(new PayloadReader(payload).Long());
                    break;
                case FrameType.SnapshotPiece:
                    yield return payload;
                    break;
                case FrameType.SnapshotEnd:
                    yield break;
                default:
                    throw new InvalidDataException($"unexpected frame {type}");
            }
            silence.CancelAfter(SilenceMax);
        }
    }

    public void Dispose()
    {
        waiting?.Dispose();
        oneAtATime.Dispose();
    }

    static async Task ConfirmAsync(PipeWriter output, CancellationToken cancellationToken)
    {
        var frame = new FrameBuffer();
        frame.BeginFrame(FrameType.SnapshotTaken);
        frame.EndFrame();
        output.Write(frame.Written);
        await output.FlushAsync(cancellationToken);
    }
}
