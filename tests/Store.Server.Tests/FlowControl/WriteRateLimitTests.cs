using Microsoft.Extensions.Time.Testing;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class WriteRateLimitTests
{
    const long Rate = 1_000;

    readonly FakeTimeProvider time = new();
    readonly WriteRateLimit limit;

    public WriteRateLimitTests() => limit = new(time);

    [Fact]
    public void After_the_burst_each_write_waits_for_the_earlier_ones_up_to_the_longest_delay()
    {
        Assert.Equal([0, 0, 10, null], [Reserve(30_000), Reserve(10_000), Reserve(10_000), Reserve(1)]);
        time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(14, Reserve(1));
        Assert.Equal((50_001, 2, 1), (limit.AdmittedBytes, limit.Delayed, limit.Rejected));
    }

    [Fact]
    public void An_idle_tenant_saves_no_more_than_the_burst()
    {
        Reserve(1);
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal([0, 5], [Reserve(35_000), Reserve(1)]);
    }

    [Fact]
    public async Task A_canceled_write_frees_its_place_and_its_cost()
    {
        Reserve(31_000);
        for (var waiting = 1; waiting < WriteRateLimit.MaxWaiting; waiting++)
            Reserve(0);
        var delay = limit.Reserve(5_000, Rate)!.Value;
        Assert.Null(Reserve(1));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            limit.WaitAsync(delay, 5_000, new(canceled: true))
        );
        Assert.Equal(1, Reserve(1));
    }

    [Fact]
    public void A_client_without_memory_is_rejected_only_if_it_would_have_to_wait()
    {
        Assert.Equal(TimeSpan.Zero, limit.Reserve(31_000, Rate, canWait: false));
        Assert.Null(limit.Reserve(1, Rate, canWait: false));
    }

    double? Reserve(long cost) => limit.Reserve(cost, Rate)?.TotalSeconds;
}
