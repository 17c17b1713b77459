using Store.State.Links;
using Xunit;

namespace Store.State.Tests;

public sealed class QuorumWatchTests
{
    readonly QuorumWatch watch = new(limitMs: 5_000);

    public QuorumWatchTests() => Assert.True(watch.Observe(0, hasLeader: true, isConnected: true));

    [Fact]
    public void An_election_and_a_reconnection_are_no_interruption()
    {
        Assert.False(watch.Observe(100, hasLeader: true, isConnected: false));
        Assert.False(watch.Observe(200, hasLeader: false, isConnected: true));
        Assert.False(watch.Observe(4_900, hasLeader: true, isConnected: true));
        Assert.Equal(9_900, watch.IntactUntilMs);
    }

    [Fact]
    public void A_pause_is_reported_once_although_the_member_still_knows_a_leader()
    {
        Assert.True(watch.Observe(5_000, hasLeader: true, isConnected: true));
        Assert.False(watch.Observe(5_100, hasLeader: true, isConnected: true));
    }

    [Fact]
    public void A_member_without_a_leader_is_interrupted_after_the_limit()
    {
        Assert.False(watch.Observe(4_900, hasLeader: false, isConnected: true));
        Assert.True(watch.Observe(5_000, hasLeader: false, isConnected: true));
        Assert.True(watch.Observe(5_100, hasLeader: false, isConnected: true));
    }

    [Fact]
    public void A_leader_whose_followers_have_stopped_is_interrupted_before_it_steps_down()
    {
        Assert.False(watch.Observe(100, hasLeader: true, isConnected: false));
        Assert.True(watch.Observe(400, hasLeader: true, isConnected: false));
        Assert.True(watch.Observe(500, hasLeader: true, isConnected: true));
    }
}
