using System.Net;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests which requests are sent to the API server and how invalid responses are handled.</summary>
public sealed class KubeApiTests
{
    /// <summary>
    /// A spec may contain an invalid name if it was stored before the schema validated that name. Invalid names can
    /// also come from the volume name in a PVC or from the namespace in a manually written status.
    /// </summary>
    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("..")]
    [InlineData("a/b")]
    [InlineData("../pods")]
    [InlineData("a?watch=true")]
    public async Task An_invalid_name_returns_NotFound_without_a_request(string name)
    {
        var server = new ScriptedServer();
        var stop = TestContext.Current.CancellationToken;
        var response = await server.Api.GetAsync<V1Secret>(new ObjectKey("shop", name), stop);
        Assert.Null(response.Value);
        Assert.Equal(HttpStatusCode.NotFound, response.Error!.Status);
        Assert.Contains($"\"{name}\"", response.Error.Detail, StringComparison.Ordinal);
        Assert.Contains("Secret", response.Error.Detail, StringComparison.Ordinal);
        Assert.True((await server.Api.GetClusterWideAsync<V1PersistentVolume>(name, stop)).Error?.NotFound);
        Assert.True((await server.Api.GetAsync<V1Lease>(new ObjectKey(name, "operator"), stop)).Error?.NotFound);
        Assert.Empty(server.Requests);
    }

    /// <summary>A proxy can return its own content with a success status code.</summary>
    [Theory]
    [InlineData("<html>Please log in</html>")]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("7")]
    [InlineData("""{"message":"under maintenance"}""")]
    [InlineData("""{"metadata":{"resourceVersion":"7"},"items":[{"metadata":""")]
    public async Task A_response_that_is_not_from_an_API_server_is_an_error(string body)
    {
        var server = new ScriptedServer().Then(HttpStatusCode.OK, body).Then(HttpStatusCode.OK, body);
        var stop = TestContext.Current.CancellationToken;
        var one = await server.Api.GetAsync<V1Lease>(new ObjectKey("shop", "operator"), stop);
        Assert.Equal("Unreadable", one.Error?.Reason);
        var all = await server.Api.ListAsync<V1Lease>("shop", labels: null, fields: null, stop);
        Assert.Equal("Unreadable", all.Error?.Reason);
    }
}
