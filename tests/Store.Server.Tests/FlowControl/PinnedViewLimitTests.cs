using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class PinnedViewLimitTests
{
    const long IndexBytes = 8 << 20;
    const long BytesPerChange = 1 << 10;

    readonly PinnedViewLimit reads = new(maxBytes: 10 << 20);
    readonly List<int> aborted = [];

    [Fact]
    public void Reads_of_nearly_the_same_version_share_their_index()
    {
        for (var n = 0; n < 100; n++)
            Begin(n, changes: 10 * n);
        Assert.Empty(aborted);
    }

    [Fact]
    public void Reads_that_each_pin_a_copy_of_the_index_are_aborted_except_for_the_oldest()
    {
        for (var n = 0; n < 5; n++)
            Begin(n, changes: 100_000 * n);
        Assert.Equal([1, 2, 3], aborted);
    }

    [Fact]
    public void The_client_with_the_most_reads_loses_one()
    {
        var (limit, noisy) = (new PinnedViewLimit(maxBytes: 3 * IndexBytes), new Rpc.FlowControl.Client("noisy"));
        foreach (var n in Enumerable.Range(0, 6))
            limit.Add(
                () => (100_000 * n * BytesPerChange, IndexBytes),
                () => aborted.Add(n),
                n == 1 ? new("quiet") : noisy
            );
        Assert.Equal([2, 3], aborted);
    }

    [Fact]
    public void No_read_is_aborted_while_little_memory_is_really_retained()
    {
        reads.RetainedBytes = () => 1 << 20;
        for (var n = 0; n < 5; n++)
            Begin(n, changes: 100_000 * n);
        Assert.Empty(aborted);
    }

    [Fact]
    public void Finished_reads_do_not_count()
    {
        for (var n = 0; n < 5; n++)
            Begin(n, changes: 100_000 * n).Dispose();
        Assert.Empty(aborted);
    }

    [Fact]
    public void A_read_that_starts_while_another_read_pins_its_view_is_ordered_after_that_read()
    {
        Begin(0, changes: 0);
        var later = new Thread(() => Begin(2, changes: 100_001));
        reads.Add(
            () =>
            {
                later.Start();
                later.Join(TimeSpan.FromMilliseconds(200));
                return (100_000 * BytesPerChange, IndexBytes);
            },
            () => aborted.Add(1)
        );
        later.Join();
        Assert.Empty(aborted);
    }

    IDisposable Begin(int number, long changes) =>
        reads.Add(() => (changes * BytesPerChange, IndexBytes), () => aborted.Add(number));
}
