using Microsoft.Extensions.Time.Testing;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class BulkWritesTests
{
    readonly FakeTimeProvider time = new();
    readonly BulkWrites bulk;
    readonly TenantShare first,
        second;

    public BulkWritesTests() => (bulk, first, second) = (new(time), new(1, time), new(2, time));

    [Fact]
    public void A_flooding_tenant_takes_turns_only_while_a_light_tenant_is_writing()
    {
        Assert.Equal(0, Flood(first));
        Assert.False(bulk.ShouldThrottle(second, 1));
        Assert.Equal(1_000, Flood(first));
        time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal(0, Flood(first));
    }

    [Fact]
    public void A_short_burst_never_takes_turns()
    {
        bulk.ShouldThrottle(second, 1);
        Assert.Equal(0, Flood(first, writes: 200));
    }

    [Fact]
    public void Two_flooding_tenants_do_not_slow_each_other()
    {
        Flood(first);
        Flood(second);
        time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal((0, 0), (Flood(first), Flood(second)));
    }

    int Flood(TenantShare share, int writes = 1_000) =>
        Enumerable.Range(0, writes).Count(_ => bulk.ShouldThrottle(share, 1));
}
