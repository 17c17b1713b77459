using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

public sealed class MissedRowsTests
{
    [Fact]
    public void The_total_size_of_rows_queued_for_the_writer_is_bounded()
    {
        var missed = new MissedRows();
        var rows = Enumerable.Range(1, 50).Select(revision => RecordRow(missed, revision)).ToList();
        GC.Collect();
        Assert.InRange(rows.Count(row => row.IsAlive), 1, 3);
        GC.KeepAlive(missed);
    }

    static WeakReference RecordRow(MissedRows missed, int revision)
    {
        var row = new byte[1_000_000];
        missed.Record(new(new(revision), 0), row);
        return new(row);
    }
}
