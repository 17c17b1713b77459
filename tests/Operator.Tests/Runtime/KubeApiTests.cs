using System.Net;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>What is asked of the API server, and what is not.</summary>
public sealed class KubeApiTests
{
    /// <summary>A spec that was stored before its schema had a pattern may hold one. The volume of a claim may have any
    /// name, and a status that somebody wrote any namespace.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("..")]
    [InlineData("a/b")]
    [InlineData("../pods")]
    [InlineData("a?watch=true")]
    public async Task A_name_that_no_object_can_have_is_not_found_and_not_asked_for(string name)
    {
        var server = new ScriptedServer();
        var stop = TestContext.Current.CancellationToken;
        var answer = await server.Api.GetAsync<V1Secret>(new ObjectKey("shop", name), stop);
        Assert.Null(answer.Value);
        Assert.Equal(
            (HttpStatusCode.NotFound, $"no Secret can have the name \"{name}\""),
            (answer.Error!.Status, answer.Error.Detail)
        );
        Assert.True((await server.Api.GetClusterWideAsync<V1PersistentVolume>(name, stop)).Error?.NotFound);
        Assert.True((await server.Api.GetAsync<V1Lease>(new ObjectKey(name, "operator"), stop)).Error?.NotFound);
        Assert.Empty(server.Seen);
    }

    /// <summary>A proxy on the way may say something of its own, and that all is well.</summary>
    [Theory]
    [InlineData("<html>Please log in</html>")]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("7")]
    [InlineData("""{"message":"under maintenance"}""")]
    [InlineData("""{"metadata":{"resourceVersion":"7"},"items":[{"metadata":""")]
    public async Task An_answer_that_is_none_of_an_API_server_is_an_error(string body)
    {
        var server = new ScriptedServer().Then(HttpStatusCode.OK, body).Then(HttpStatusCode.OK, body);
        var stop = TestContext.Current.CancellationToken;
        var one = await server.Api.GetAsync<V1Lease>(new ObjectKey("shop", "operator"), stop);
        Assert.Equal("Unreadable", one.Error?.Reason);
        var all = await server.Api.ListAsync<V1Lease>("shop", labels: null, fields: null, stop);
        Assert.Equal("Unreadable", all.Error?.Reason);
    }
}
