using System.Text.Json;
using Store.Api.Health;
using Xunit;

namespace Store.Server.Tests;

public sealed class HealthBodyTests
{
    [Fact]
    public void A_healthy_member_returns_the_same_body_as_etcd() =>
        Assert.Equal("""{"health":"true","reason":""}""", HealthChecks.HealthBody(null));

    [Theory]
    [InlineData("RAFT NO LEADER")]
    [InlineData("RANGE ERROR:cannot read \"/data/a\"")]
    [InlineData("first line\nC:\\second")]
    public void Any_failure_reason_produces_valid_JSON(string reason)
    {
        using var body = JsonDocument.Parse(HealthChecks.HealthBody(reason));
        Assert.Equal("false", body.RootElement.GetProperty("health").GetString());
        Assert.Equal(reason, body.RootElement.GetProperty("reason").GetString());
    }
}
