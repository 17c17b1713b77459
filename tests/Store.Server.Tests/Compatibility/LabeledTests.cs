using Store.Telemetry.Metrics;
using Xunit;

namespace Store.Server.Tests;

public sealed class LabeledTests
{
    [Fact]
    public void The_number_of_series_is_bounded_for_unbounded_label_values()
    {
        var received = new Labeled<Counter>(() => new());
        for (var i = 0; i < 2 * Labeled<Counter>.MaxSeries; i++)
            received.WithLabels(("From", $"{i}")).Add(7);
        received.WithLabels(("From", "0")).Add(1);
        Assert.Equal(Labeled<Counter>.MaxSeries, ((IMetric)received).Samples("").Count());
        Assert.Equal(8, received.WithLabels(("From", "0")).Value);
    }
}
