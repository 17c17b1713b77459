using Store.Node.Loop;
using Xunit;

namespace Store.Server.Tests;

public sealed class LoopInboxTests
{
    [Fact]
    public void Requests_over_the_byte_limit_are_rejected_until_the_loop_drains_the_inbox()
    {
        var inbox = new LoopInbox(maxRequests: 10, maxRequestBytes: 2_000);
        bool Propose(ulong id) => inbox.TryPropose(id, new byte[1_000], new(timings: null));
        Assert.True(Propose(1));
        Assert.True(Propose(2));
        Assert.False(Propose(3));
        Assert.Equal(2, inbox.Take(TimeSpan.Zero, deferReads: false).Proposals.Count);
        Assert.True(Propose(4));
        Assert.True(Propose(5));
        Assert.False(Propose(6));
    }
}
