using Microsoft.AspNetCore.Http;
using Store.Node.Replication;
using Store.State;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Bounds the old versions of the key index that are kept alive by reads at their clients' pace. A version costs
/// nothing until writes replace its leaves, and at most one copy of the index.
/// </summary>
/// <remarks>Only a new read adds a version, so the bound is checked then. The oldest read is never aborted: a backup
/// has to be able to finish, and one copy always fits.</remarks>
public sealed class PinnedViewLimit(long bytesMax)
{
    /// <summary>Each change replaces its own leaf, and makes the index repack others.</summary>
    const long BytesPerChange = 1 << 10;

    readonly Lock gate = new();
    readonly List<Read> reads = [];

    /// <summary>Pins the newest view for the request. The caller disposes of it before the request ends.</summary>
    public PinnedView Pin(INode loop, HttpContext http)
    {
        PinnedView? view = null;
        http.Response.RegisterForDispose(Add(PinNewest, http.Abort));
        return view!;

        (long, long) PinNewest()
        {
            view = loop.View.Pin();
            return (view.View.RowsIndexed, view.View.ResidentBytes);
        }
    }

    /// <param name="pin">Is called under the lock, so that reads are listed in the order of their versions.</param>
    /// <param name="abort">Is not called once the result has been disposed of.</param>
    internal IDisposable Add(Func<(long Changes, long ResidentBytes)> pin, Action abort)
    {
        lock (gate)
        {
            var (changes, residentBytes) = pin();
            var read = new Read(this, changes, residentBytes, abort);
            reads.Add(read);
            while (reads.Count > 2 && reads.Zip(reads.Skip(1), Retained).Sum() > bytesMax)
            {
                var aborted = reads[1];
                reads.RemoveAt(1);
                FlowControlMetrics.ResponsesAborted.Add();
                aborted.Abort();
            }
            return read;
        }
    }

    /// <summary>What the older version does not share with the next. The count of changes restarts with a
    /// snapshot.</summary>
    static long Retained(Read older, Read next)
    {
        var changed = next.Changes < older.Changes ? older.Bytes : (next.Changes - older.Changes) * BytesPerChange;
        return Math.Min(older.Bytes, changed + Math.Max(0, older.Bytes - next.Bytes));
    }

    sealed class Read(PinnedViewLimit all, long changes, long bytes, Action abort) : IDisposable
    {
        public long Changes => changes;

        public long Bytes => bytes;

        public void Abort() => abort();

        public void Dispose()
        {
            lock (all.gate)
                all.reads.Remove(this);
        }
    }
}
