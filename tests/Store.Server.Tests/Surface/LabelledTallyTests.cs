using Xunit;

namespace Store.Server.Tests;

public sealed class LabelledTallyTests
{
    [Fact]
    public void Names_without_end_take_bounded_memory()
    {
        var received = new LabeledCounter();
        for (var i = 0; i < 2 * LabeledCounter.SetsMost; i++)
            received.Add(7, new KeyValuePair<string, object?>("From", i));
        received.Add(1, new KeyValuePair<string, object?>("From", 0));
        Assert.Equal(LabeledCounter.SetsMost, received.Samples.Count());
        Assert.Equal(8, received.Of(("From", "0")).Value);
    }
}
