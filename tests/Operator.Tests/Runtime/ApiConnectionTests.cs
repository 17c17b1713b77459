using System.Diagnostics;
using System.Net;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the operator's real connection to a busy API server, and to one behind a proxy.</summary>
public sealed class ApiConnectionTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_is_repeated_with_its_body_after_the_time_in_Retry_After()
    {
        await using var server = new CannedServer("429 Busy\nRetry-After: 1", "503 Busy\nRetry-After: 0", "200 OK");
        var started = Stopwatch.GetTimestamp();
        Assert.Null(await PatchAsync(server));
        Assert.True(Stopwatch.GetElapsedTime(started) > TimeSpan.FromSeconds(0.9));
        Assert.Equal(3, server.Requests.Count(request => request.EndsWith("{\"a\":1}", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(HttpStatusCode.TooManyRequests, "\nRetry-After: 0", 11)]
    [InlineData(HttpStatusCode.TooManyRequests, "", 1)]
    [InlineData(HttpStatusCode.Conflict, "\nRetry-After: 0", 1)]
    public async Task Only_a_busy_server_gets_up_to_ten_retries(HttpStatusCode status, string header, int requests)
    {
        await using var server = new CannedServer($"{(int)status} Failed{header}");
        Assert.Equal(status, (await PatchAsync(server))?.Status);
        Assert.Equal(requests, server.Requests.Count);
    }

    [Theory]
    [InlineData("127.0.0.1", null, true)]
    [InlineData("node.example", null, false)]
    [InlineData("api.example", "api.example", true)]
    public async Task The_certificate_must_name_the_API_server(string host, string? serverName, bool isAccepted)
    {
        using var ca = new TestCA("kubernetes");
        using var certificate = ca.Sign("server", validFor: null, host);
        await using var server = new CannedServer("200 OK") { Certificate = certificate };
        var api = KubeApi.Connect(
            new()
            {
                Host = server.Url,
                SslCaCerts = [ca.Certificate],
                TlsServerName = serverName,
            }
        );

        var failure = await Record.ExceptionAsync(() =>
            api.PatchStatusAsync<V1Pod>(new ObjectKey("shop", "pod"), "{}", Token)
        );

        Assert.Equal(isAccepted ? null : typeof(HttpRequestException), failure?.GetType());
        Assert.Equal(isAccepted, !server.Requests.IsEmpty);
    }

    [Theory]
    [Tier2]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_process_follows_the_proxy_rules_of_Go_and_logs_a_proxy_that_rejects_it(bool isLocal)
    {
        await using var proxy = new CannedServer("403 Forbidden\nContent-Type: text/html");
        await using var server = new CannedServer("403 Forbidden");
        var kubeconfig = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                kubeconfig,
                $$$"""
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: test}}]
                clusters: [{name: test, cluster: {server: "{{{(isLocal ? server.Url : "http://api.example")}}}"}}]
                users: [{name: test, user: {token: test}}]
                """,
                Token
            );
            var environment = new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["KUBECONFIG"] = kubeconfig,
                ["HTTP_PROXY"] = proxy.Url,
                ["http_proxy"] = proxy.Url,
                ["NO_PROXY"] = "10.0.0.0/8",
                ["no_proxy"] = "10.0.0.0/8",
            };
            await using var process = new OperatorProcess("one", "shop", environment);
            await Wait.UntilAsync(() => process.Log.Contains("403", StringComparison.Ordinal));
            Assert.Equal((isLocal, !isLocal), (proxy.Requests.IsEmpty, server.Requests.IsEmpty));
            Assert.Equal(!isLocal, process.Log.Contains($"the proxy {proxy.Authority}", StringComparison.Ordinal));
        }
        finally
        {
            File.Delete(kubeconfig);
        }
    }

    static Task<ApiError?> PatchAsync(CannedServer server) =>
        KubeApi
            .Connect(new KubernetesClientConfiguration { Host = server.Url })
            .PatchStatusAsync<V1Pod>(new ObjectKey("shop", "pod"), """{"a":1}""", Token);
}
