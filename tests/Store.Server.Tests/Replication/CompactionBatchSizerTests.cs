using Store.Node.Replication;
using Xunit;

namespace Store.Server.Tests;

public sealed class CompactionBatchSizerTests
{
    [Fact]
    public void A_step_is_as_long_as_its_time_allows_whatever_a_row_takes()
    {
        var pace = new CompactionBatchSizer();
        foreach (var microseconds in new[] { 1, 5, 50, 150 })
        {
            TimeSpan Step(bool busy) => pace.Rows(busy) * TimeSpan.FromMicroseconds(microseconds);
            for (var step = 0; step < 60; step++)
                pace.Took(pace.Rows(busy: false), Step(busy: false));
            Assert.InRange(Step(busy: false).TotalMilliseconds, 2, 5);
            Assert.InRange(Step(busy: true).TotalMilliseconds, 0.3, 2.5);
        }
    }

    [Fact]
    public void One_slow_step_makes_the_next_one_short()
    {
        var pace = new CompactionBatchSizer();
        var before = pace.Rows(busy: false);
        pace.Took(before, TimeSpan.FromMilliseconds(100));
        Assert.InRange(pace.Rows(busy: false), 1, before / 5);
    }
}
