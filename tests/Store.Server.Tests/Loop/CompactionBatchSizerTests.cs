using Store.Node.Loop;
using Xunit;

namespace Store.Server.Tests;

public sealed class CompactionBatchSizerTests
{
    [Fact]
    public void The_batch_size_adapts_to_the_time_budget_regardless_of_the_cost_per_row()
    {
        var sizer = new CompactionBatchSizer();
        foreach (var microseconds in new[] { 1, 5, 50, 150 })
        {
            TimeSpan Step(bool busy) => sizer.NextBatchSize(busy) * TimeSpan.FromMicroseconds(microseconds);
            for (var step = 0; step < 60; step++)
                sizer.Record(sizer.NextBatchSize(busy: false), Step(busy: false));
            Assert.InRange(Step(busy: false).TotalMilliseconds, 2, 5);
            Assert.InRange(Step(busy: true).TotalMilliseconds, 0.3, 2.5);
        }
    }

    [Fact]
    public void One_slow_batch_shrinks_the_next_batch()
    {
        var sizer = new CompactionBatchSizer();
        var before = sizer.NextBatchSize(busy: false);
        sizer.Record(before, TimeSpan.FromMilliseconds(100));
        Assert.InRange(sizer.NextBatchSize(busy: false), 1, before / 5);
    }
}
