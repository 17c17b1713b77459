using System.Net;
using Microsoft.Extensions.Time.Testing;
using Operator.Controller.Metrics;
using Xunit;

namespace Operator.Tests;

/// <summary>The metrics reveal the StoreClusters of all namespaces, so only authorized clients may read them.</summary>
public sealed class MetricsAuthorizerTests
{
    const string AuthenticatedReview =
        """{"metadata":{},"status":{"authenticated":true,"user":{"username":"prometheus"}}}""";

    [Theory]
    [InlineData(AuthenticatedReview, """{"metadata":{},"status":{"allowed":true}}""", HttpStatusCode.OK)]
    [InlineData(AuthenticatedReview, """{"metadata":{},"status":{"allowed":false}}""", HttpStatusCode.Forbidden)]
    [InlineData("""{"metadata":{},"status":{"authenticated":false}}""", null, HttpStatusCode.Unauthorized)]
    public async Task A_token_is_reviewed_by_the_API_server_and_the_result_is_cached(
        string review,
        string? access,
        HttpStatusCode code
    )
    {
        var server = new ScriptedServer().Then(HttpStatusCode.Created, review);
        if (access is not null)
            server.Then(HttpStatusCode.Created, access);
        var authorizer = new MetricsAuthorizer(server.Api, new FakeTimeProvider());
        Assert.Equal(code, await authorizer.AuthorizeAsync("Bearer abc", TestContext.Current.CancellationToken));
        if (access is null)
            return;
        Assert.Equal(code, await authorizer.AuthorizeAsync("Bearer abc", TestContext.Current.CancellationToken));
        Assert.Equal(2, server.Requests.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Metrics_are_unavailable_while_the_API_server_is_unreachable(bool isKnown)
    {
        var server = new ScriptedServer();
        if (isKnown)
            server.Then(HttpStatusCode.Created, AuthenticatedReview);
        server.Then(_ => throw new HttpRequestException("connection refused"));
        var authorizer = new MetricsAuthorizer(server.Api, new FakeTimeProvider());
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable,
            await authorizer.AuthorizeAsync("Bearer abc", TestContext.Current.CancellationToken)
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Basic YTpi")]
    [InlineData("Bearer ")]
    public async Task A_request_without_a_bearer_token_is_rejected_without_a_token_review(string? authorization)
    {
        var server = new ScriptedServer();
        var authorizer = new MetricsAuthorizer(server.Api, new FakeTimeProvider());
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await authorizer.AuthorizeAsync(authorization, TestContext.Current.CancellationToken)
        );
        Assert.Empty(server.Requests);
    }
}
