using Store.Agent.Monitoring;
using Xunit;

namespace Store.Agent.Tests;

public sealed class BackupsResponseTests
{
    [Theory]
    [InlineData(1_918, 1_918)]
    [InlineData(5_000, 2_000)]
    public void The_recovery_window_never_starts_after_its_end(long endMs, long expectedStartMs)
    {
        var status = new AgentState().Status with
        {
            ClusterId = "1",
            RecoverableFrom = DateTimeOffset.FromUnixTimeSeconds(2),
            RecoverableTo = DateTimeOffset.FromUnixTimeMilliseconds(endMs),
        };
        var response = BackupsResponseMapper.Map(status, lastVerification: null);
        Assert.Equal((expectedStartMs, endMs), (response.RecoverableFromMs, response.RecoverableToMs));
    }
}
