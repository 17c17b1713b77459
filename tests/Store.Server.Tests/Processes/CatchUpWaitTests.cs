using Microsoft.Extensions.Time.Testing;
using Store.Raft;
using Store.Startup;
using Xunit;

namespace Store.Server.Tests;

public sealed class CatchUpWaitTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    readonly FakeTimeProvider time = new();

    [Fact]
    public void A_member_gives_up_only_when_it_has_applied_nothing_for_the_timeout()
    {
        var wait = new CatchUpWait(Timeout, new LogIndex(1), time);

        time.Advance(3 * Timeout);
        Assert.Equal(Timeout, wait.Remaining(new LogIndex(2)));
        time.Advance(Timeout);
        Assert.Equal(TimeSpan.Zero, wait.Remaining(new LogIndex(2)));
    }

    [Fact]
    public void A_member_that_never_catches_up_gives_up_eventually()
    {
        var wait = new CatchUpWait(Timeout, new LogIndex(1), time);

        time.Advance(CatchUpWait.MaxExtension + Timeout);

        Assert.Equal(TimeSpan.Zero, wait.Remaining(new LogIndex(2)));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(5_000, false)]
    public void A_read_that_waited_for_a_large_backlog_does_not_end_the_wait(ulong backlog, bool isCurrent) =>
        Assert.Equal(isCurrent, CatchUpWait.WasCurrent(new LogIndex(10), new LogIndex(10 + backlog)));
}
