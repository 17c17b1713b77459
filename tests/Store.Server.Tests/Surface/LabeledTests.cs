using Store.Telemetry.Metrics;
using Xunit;

namespace Store.Server.Tests;

public sealed class LabeledTests
{
    [Fact]
    public void Names_without_end_take_bounded_memory()
    {
        var received = new Labeled<Counter>(() => new());
        for (var i = 0; i < 2 * Labeled<Counter>.SeriesMax; i++)
            received.Of(("From", $"{i}")).Add(7);
        received.Of(("From", "0")).Add(1);
        Assert.Equal(Labeled<Counter>.SeriesMax, ((IMetric)received).Samples("").Count());
        Assert.Equal(8, received.Of(("From", "0")).Value);
    }
}
