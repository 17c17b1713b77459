using System.Net;
using Microsoft.Extensions.Time.Testing;
using Operator.Controller.Metrics;
using Xunit;

namespace Operator.Tests;

/// <summary>O18: metrics name all namespaces' StoreClusters, and go to those who may get them.</summary>
public sealed class MetricsAuthorizerTests
{
    const string Known = """{"metadata":{},"status":{"authenticated":true,"user":{"username":"prometheus"}}}""";

    [Theory]
    [InlineData(Known, """{"metadata":{},"status":{"allowed":true}}""", HttpStatusCode.OK)]
    [InlineData(Known, """{"metadata":{},"status":{"allowed":false}}""", HttpStatusCode.Forbidden)]
    [InlineData("""{"metadata":{},"status":{"authenticated":false}}""", null, HttpStatusCode.Unauthorized)]
    public async Task A_token_is_judged_by_the_API_server_and_remembered(
        string review,
        string? access,
        HttpStatusCode code
    )
    {
        var server = new ScriptedServer().Then(HttpStatusCode.Created, review);
        if (access is not null)
            server.Then(HttpStatusCode.Created, access);
        var gate = new MetricsAuthorizer(server.Api, new FakeTimeProvider());
        Assert.Equal(code, await gate.AuthorizeAsync("Bearer abc", TestContext.Current.CancellationToken));
        if (access is null)
            return;
        Assert.Equal(code, await gate.AuthorizeAsync("Bearer abc", TestContext.Current.CancellationToken));
        Assert.Equal(2, server.Seen.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task While_the_API_server_cannot_be_asked_the_metrics_are_unavailable(bool isKnown)
    {
        var server = new ScriptedServer();
        if (isKnown)
            server.Then(HttpStatusCode.Created, Known);
        server.Then(_ => throw new HttpRequestException("connection refused"));
        var gate = new MetricsAuthorizer(server.Api, new FakeTimeProvider());
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable,
            await gate.AuthorizeAsync("Bearer abc", TestContext.Current.CancellationToken)
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Basic YTpi")]
    [InlineData("Bearer ")]
    public async Task Who_shows_no_token_is_not_asked_about(string? authorization)
    {
        var server = new ScriptedServer();
        var gate = new MetricsAuthorizer(server.Api, new FakeTimeProvider());
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await gate.AuthorizeAsync(authorization, TestContext.Current.CancellationToken)
        );
        Assert.Empty(server.Seen);
    }
}
