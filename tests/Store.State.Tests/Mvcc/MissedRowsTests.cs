using Xunit;

namespace Store.State.Tests;

public sealed class MissedRowsTests
{
    [Fact]
    public void Large_rows_that_wait_for_the_writer_are_bounded_in_bytes()
    {
        var missed = new MissedRows();
        var rows = Enumerable.Range(1, 50).Select(revision => Note(missed, revision)).ToList();
        GC.Collect();
        Assert.InRange(rows.Count(row => row.IsAlive), 1, 3);
        GC.KeepAlive(missed);
    }

    static WeakReference Note(MissedRows missed, int revision)
    {
        var row = new byte[1_000_000];
        missed.Note(new(new(revision), 0), row);
        return new(row);
    }
}
