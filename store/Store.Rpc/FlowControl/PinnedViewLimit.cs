using Microsoft.AspNetCore.Http;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Views;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Limits the memory that in-progress reads retain by pinning old versions of the key index. A slow client can keep a
/// version pinned for a long time. A pinned version uses no extra memory until writes replace its leaf nodes, and it
/// never uses more than one full copy of the index.
/// </summary>
/// <remarks>
/// The limit is checked when a read starts, because only a new read can pin an additional version. The oldest read is
/// never aborted, because a backup must be able to finish and the limit always allows one copy of the index. Among the
/// other reads, the client that has the most loses its oldest.
/// </remarks>
public sealed class PinnedViewLimit(long maxBytes)
{
    /// <summary>
    /// The estimated memory that each write adds to a pinned version, in bytes. A write replaces the index leaf that
    /// contains its key and also causes other leaves to be repacked.
    /// </summary>
    const long BytesPerChange = 1 << 10;

    static readonly TimeSpan PublicationDelay = TimeSpan.FromMilliseconds(1);

    readonly Lock gate = new();
    readonly List<Read> reads = [];

    /// <summary>
    /// Pins the latest published view. The caller must dispose of the view before the request completes.
    /// </summary>
    /// <param name="range">
    /// The only range that the request reads, or <c>null</c> if it needs a view in which every revision is complete.
    /// </param>
    /// <exception cref="Grpc.Core.RpcException">
    /// The keys remained locked until the request timed out, or the cluster is a standby whose copy is incomplete.
    /// </exception>
    public async ValueTask<PinnedView> PinAsync(INode node, HttpContext http, RangeRequest? range = null)
    {
        while (await node.UnlockedViewAsync(IsLocked, http.RequestAborted) is not null)
        {
            PinnedView view = null!;
            var read = Add(PinNewest, http.Abort, ClientConnection.GetClient(http));
            var isCopying = view.View.Replication.IsCopying;
            // A pin follows the engine, which is ahead while the loop has applied a batch but not yet published it. If
            // a client saw that state, its next request to this member could return an older revision.
            var isPublished = view.View.Applied <= node.View.Applied;
            if (isPublished && !IsLocked(view.View) && !isCopying)
            {
                http.Response.RegisterForDispose(read);
                return view;
            }
            view.Dispose();
            read.Dispose();
            if (isCopying)
                throw StatusMapping.ToException(StoreError.StandbyCopying);
            if (!isPublished)
                await Task.Delay(PublicationDelay, http.RequestAborted);

            (long, long) PinNewest()
            {
                view = node.View.Pin();
                return (view.View.RowsIndexed, view.View.ResidentBytes);
            }
        }
        throw StatusMapping.ToException(StoreError.Timeout);

        bool IsLocked(StateView view) => range is null ? view.Incomplete is not null : view.IsLocked(range);
    }

    /// <summary>Registers a read and aborts other reads if the limit is exceeded.</summary>
    /// <param name="pin">
    /// A callback that pins the view. It is called under the lock, so that reads are listed in version order.
    /// </param>
    /// <param name="abort">
    /// A callback that aborts the read. It is not called after the returned object has been disposed.
    /// </param>
    internal IDisposable Add(Func<(long Changes, long ResidentBytes)> pin, Action abort, Client? client = null)
    {
        lock (gate)
        {
            var (changes, residentBytes) = pin();
            var read = new Read(this, changes, residentBytes, abort) { Client = client };
            reads.Add(read);
            while (reads.Count > 2 && reads.Zip(reads.Skip(1), Retained).Sum() > maxBytes)
            {
                var aborted = reads[1..^1].GroupBy(each => each.Client).MaxBy(group => group.Count())!.First();
                reads.Remove(aborted);
                FlowControlMetrics.ResponsesAborted.Add();
                aborted.Abort();
            }
            return read;
        }
    }

    /// <summary>
    /// Estimates the number of bytes that the older index version does not share with the next version. The change
    /// counter can decrease between versions, because it restarts when a snapshot is installed.
    /// </summary>
    static long Retained(Read older, Read next)
    {
        var changed = next.Changes < older.Changes ? older.Bytes : (next.Changes - older.Changes) * BytesPerChange;
        return Math.Min(older.Bytes, changed + Math.Max(0, older.Bytes - next.Bytes));
    }

    sealed class Read(PinnedViewLimit owner, long changes, long bytes, Action abort) : IDisposable
    {
        public Client? Client { get; init; }

        public long Changes => changes;

        public long Bytes => bytes;

        public void Abort() => abort();

        public void Dispose()
        {
            lock (owner.gate)
                owner.reads.Remove(this);
        }
    }
}
