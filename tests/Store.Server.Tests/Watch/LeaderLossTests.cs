using Microsoft.Extensions.Time.Testing;
using Store.Rpc.Pipeline;
using Xunit;

namespace Store.Server.Tests;

public sealed class LeaderLossTests
{
    [Fact]
    public void Streams_are_canceled_after_three_election_timeouts_without_a_leader_and_can_reopen_later()
    {
        var time = new FakeTimeProvider();
        var hasLeader = true;
        using var loss = new LeaderLossMonitor(() => hasLeader, TimeSpan.FromSeconds(1), time);
        var token = loss.LeaderLost;
        hasLeader = false;
        time.Advance(TimeSpan.FromSeconds(2));
        hasLeader = true;
        time.Advance(TimeSpan.FromSeconds(1));
        hasLeader = false;
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.False(token.IsCancellationRequested);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(token.IsCancellationRequested);
        hasLeader = true;
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(loss.LeaderLost.IsCancellationRequested);
    }
}
