using Microsoft.AspNetCore.Http;
using Store.State;

namespace Store.Server;

/// <summary>
/// Bounds the old versions of the key index that are kept alive by reads at their clients' pace. A version costs
/// nothing until writes replace its leaves, and at most one copy of the index.
/// </summary>
/// <remarks>Only a new read adds a version, so the bound is checked then. The oldest read is never aborted: a backup
/// has to be able to finish, and one copy always fits.</remarks>
sealed class LongReads(long bytesMax)
{
    /// <summary>Each change replaces its own leaf, and makes the index repack others.</summary>
    const long BytesPerChange = 1 << 10;

    readonly Lock gate = new();
    readonly List<Read> reads = [];

    /// <summary>Pins the newest view for the request. The caller disposes of it before the request ends.</summary>
    public PinnedView Pin(ReplicaLoop loop, HttpContext http)
    {
        var view = loop.View.Pin();
        http.Response.RegisterForDispose(Add(view.View.RowsIndexed, view.View.ResidentBytes, http.Abort));
        return view;
    }

    /// <param name="abort">Is not called once the result has been disposed of.</param>
    internal IDisposable Add(long changes, long residentBytes, Action abort)
    {
        var read = new Read(this, changes, residentBytes, abort);
        lock (gate)
        {
            reads.Add(read);
            while (reads.Count > 2 && reads.Zip(reads.Skip(1), Retained).Sum() > bytesMax)
            {
                var aborted = reads[1];
                reads.RemoveAt(1);
                AdmissionMetrics.GivenUp.Add();
                aborted.Abort();
            }
        }
        return read;
    }

    /// <summary>What the older version does not share with the next. The count of changes restarts with a
    /// snapshot.</summary>
    static long Retained(Read older, Read next)
    {
        var changed = next.Changes < older.Changes ? older.Bytes : (next.Changes - older.Changes) * BytesPerChange;
        return Math.Min(older.Bytes, changed + Math.Max(0, older.Bytes - next.Bytes));
    }

    sealed class Read(LongReads all, long changes, long bytes, Action abort) : IDisposable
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
