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
/// The limit is checked when a read starts, and periodically. The oldest read is never aborted, because a backup must
/// be able to finish and the limit always allows one copy of the index. Among the other reads, the client that has the
/// most loses its oldest.
/// </remarks>
public sealed class PinnedViewLimit(long maxBytes)
{
    static readonly TimeSpan PublicationDelay = TimeSpan.FromMilliseconds(1);

    readonly Lock gate = new();
    readonly List<Read> reads = [];

    /// <summary>
    /// Returns the real size of all old versions. What single reads retain is only known as an upper bound, so none is
    /// aborted while this size is well below the limit.
    /// </summary>
    public Func<long> RetainedBytes { get; set; } = static () => long.MaxValue;

    /// <summary>Aborts reads if the writes up to the given view have made them exceed the limit.</summary>
    public void Enforce(StateView latest)
    {
        lock (gate)
            if (reads is [.., var newest])
                AbortAboveLimit(reads.Count, Math.Max(latest.ReplacedIndexBytes, newest.Replaced));
    }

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
                return (view.View.ReplacedIndexBytes, view.View.IndexBytes);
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
    internal IDisposable Add(Func<(long ReplacedBytes, long IndexBytes)> pin, Action abort, Client? client = null)
    {
        lock (gate)
        {
            var (replaced, bytes) = pin();
            var read = new Read(this, replaced, bytes, abort) { Client = client };
            reads.Add(read);
            AbortAboveLimit(reads.Count - 1, replaced);
            return read;
        }
    }

    /// <param name="count">The number of reads, from the oldest, that may retain anything.</param>
    /// <param name="replaced">The <see cref="StateView.ReplacedIndexBytes"/> of the version after them.</param>
    void AbortAboveLimit(int count, long replaced)
    {
        if (RetainedBytes() < maxBytes / 4 * 3)
            return;
        for (; count > 1 && Enumerable.Range(0, count).Sum(Retained) > maxBytes; count--)
        {
            var aborted = reads[1..count].GroupBy(each => each.Client).MaxBy(group => group.Count())!.First();
            reads.Remove(aborted);
            FlowControlMetrics.ResponsesAborted.Add();
            aborted.Abort();
        }

        // The counter can decrease between versions, because it restarts when a snapshot is installed.
        long Retained(int at) =>
            (at + 1 < count ? reads[at + 1].Replaced : replaced) - reads[at].Replaced is >= 0 and var between
                ? Math.Min(reads[at].Bytes, between)
                : reads[at].Bytes;
    }

    sealed class Read(PinnedViewLimit owner, long replaced, long bytes, Action abort) : IDisposable
    {
        public Client? Client { get; init; }

        public long Replaced => replaced;

        public long Bytes => bytes;

        public void Abort() => abort();

        public void Dispose()
        {
            lock (owner.gate)
                owner.reads.Remove(this);
        }
    }
}
