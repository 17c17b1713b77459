using Store.Agent.Members;
using Store.Agent.Monitoring;
using Xunit;

namespace Store.Agent.Tests;

public sealed class AgentStateTests
{
    [Theory]
    [InlineData(918, 918)]
    [InlineData(5_000, 1_000)]
    public void The_recovery_window_never_starts_after_its_end(int nowMs, int expectedStartMs)
    {
        static DateTimeOffset At(int milliseconds) => TestManifests.Time(0).AddMilliseconds(milliseconds);
        var backup = TestManifests.Full(to: 10, at: TimeSpan.FromMilliseconds(100).TotalHours);
        var member = new MemberStatus(
            "1",
            1,
            backup.To,
            backup.AppliedIndex,
            HasLeader: true,
            IsLeader: true,
            IsLearner: false
        );
        var state = new AgentState();

        state.Observe(member, new([backup], []), At(nowMs));

        Assert.Equal((At(expectedStartMs), At(nowMs)), (state.Status.RecoverableFrom, state.Status.RecoverableTo));
    }
}
