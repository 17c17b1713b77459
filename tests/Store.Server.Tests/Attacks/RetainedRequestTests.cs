using System.Net;
using System.Text;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Testing.Load;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Requests whose parts stay in memory. There are too few of them to reach any other limit.</summary>
[Tier2]
public sealed class RetainedRequestTests : IAsyncLifetime
{
    readonly HttpClient http = new();
    MemberProcess member = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        member = await MemberProcess.StartSingleAsync("--memory-budget=256MiB", "--client-io-timeout=1h");

    public ValueTask DisposeAsync()
    {
        http.Dispose();
        return member.DisposeAsync();
    }

    [Theory]
    [Soak(Shard.Members)]
    [InlineData("/etcdserverpb.KV/Range")]
    [InlineData("/v3/kv/range")]
    public async Task The_headers_of_unfinished_requests_are_charged(string path)
    {
        var padding = Enumerable.Range(0, 50).SelectMany(_ => RawConnection.Header(new('n', 120), new('v', 120)));
        var contentType = path.StartsWith("/v3", StringComparison.Ordinal) ? "application/json" : "application/grpc";
        byte[] headers = [.. RawConnection.CallHeaders(path, contentType), .. padding];
        using var connection = await RawConnection.OpenHttp2Async(
            member.ClientPort,
            Token,
            IPAddress.Parse("127.0.0.2")
        );
        for (var request = 0; request < 800; request++)
            await connection.TrySendAsync(Start(request, headers), Token);
        await WaitUntilLimitedAsync();
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Rejected_requests_that_their_client_never_ends_are_charged()
    {
        var padding = "?".PadRight(4_000, 'q');
        // The first bytes encode the method, the scheme, and the name and length of the path (RFC 7541).
        byte[] headers =
        [
            0x83,
            0x86,
            4,
            0x7f,
            0xa2,
            0x1e,
            .. Encoding.ASCII.GetBytes("/" + padding),
            .. RawConnection.Header(":authority", "127.0.0.1"),
            .. RawConnection.Header("content-type", "application/grpc"),
        ];
        using var connection = await RawConnection.OpenHttp2Async(
            member.ClientPort,
            Token,
            IPAddress.Parse("127.0.0.2")
        );
        _ = connection.ReadToEndAsync(Token);
        for (var request = 0; request < 9_000 && await connection.TrySendAsync(Start(request, headers), Token); )
            request++;
        await WaitUntilLimitedAsync();
    }

    [Fact]
    public async Task The_request_of_a_stream_is_charged_as_long_as_the_stream_is_open()
    {
        var name = new string('n', 60_000);
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = Machine.Text(name + "/1") },
            cancellationToken: Token
        );
        var election = new Election.ElectionClient(member.Channel);
        var rejection = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (var stream = 0; stream < 200; stream++)
                await election
                    .Observe(new() { Name = Machine.Text(name) }, cancellationToken: Token)
                    .ResponseStream.MoveNext(Token);
        });
        Assert.Equal("etcdserver: too many requests", rejection.Status.Detail);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_gateway_stream_does_not_keep_its_first_request()
    {
        var emptyRange = $"{{\"create_request\":{{\"key\":\"{new string('z', 2_000_000)}\",\"range_end\":\"YQ==\"}}}}";
        var json = Encoding.ASCII.GetBytes(emptyRange);
        List<HttpResponseMessage> open = [];
        for (var stream = 0; stream < 130; stream++)
        {
            var request = new HttpRequestMessage(HttpMethod.Post, member.ClientUrl + "/v3/watch")
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new NoisyClientTests.UnfinishedMessage(json)
                {
                    Headers = { ContentType = new("application/json") },
                },
            };
            open.Add(await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token));
        }
        Assert.All(open, response => Assert.Equal(HttpStatusCode.OK, response.StatusCode));
        Assert.DoesNotContain(nameof(OutOfMemoryException), member.Log(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_lists_are_not_parsed_in_any_request()
    {
        var unknown = $"{{\"key\":\"eA==\",\"x\":[{string.Concat(Enumerable.Repeat("[],", 200_000))}0]}}";
        using var response = await http.PostAsync(member.ClientUrl + "/v3/kv/range", new StringContent(unknown), Token);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);

        var add = new MemberAddRequest { PeerURLs = { Enumerable.Repeat("a", 100_000) } };
        var rejection = await Assert.ThrowsAsync<RpcException>(async () =>
            await new Cluster.ClusterClient(member.Channel).MemberAddAsync(add, cancellationToken: Token)
        );
        Assert.Equal("etcdserver: request is too large", rejection.Status.Detail);
    }

    Task WaitUntilLimitedAsync() =>
        Wait.UntilAsync(async () =>
            await member.MetricAsync("storecluster_memory_rejected_requests_total")
                + await member.MetricAsync("storecluster_memory_closed_connections_total")
            > 0
        );

    static byte[] Start(int request, byte[] headers) =>
        RawConnection.Frame(RawConnection.Headers, RawConnection.EndHeaders, 2 * request + 1, headers);
}
