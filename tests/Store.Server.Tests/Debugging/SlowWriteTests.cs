using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.SlowLog;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Slows down puts for a known reason and verifies that the member's diagnostics identify that reason.
/// </summary>
[Tier2]
public sealed class SlowWriteTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_that_sends_slowly_is_identified_as_the_cause()
    {
        await using var store = await MemberProcess.StartSingleAsync("--warning-unary-request-duration=1ms");
        var rest = new TaskCompletionSource();
        var sending = PutSlowlyAsync(store.ClientUrl, rest.Task);
        var requests = "";
        while (!requests.Contains(RequestSteps.Receiving, StringComparison.Ordinal))
            requests = await RequestsAsync(store.DataDirectory);
        // This is the injected delay. It must exceed an fsync on a busy disk to be the cause.
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        rest.SetResult();
        Assert.Equal(HttpStatusCode.OK, await sending);
        Assert.Equal(0, await store.StopAsync());
        Assert.Equal(RequestSteps.Receiving, Steps(store.Log()).MaxBy(step => step.Duration).Name);
    }

    /// <summary>
    /// Simulates CPU throttling, in which the delay is not caused by a client, the disk or another member.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task A_process_pause_is_identified_as_the_cause()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        var rest = new TaskCompletionSource();
        var sending = PutSlowlyAsync(member.ClientUrl, rest.Task);
        await Wait.ForAsync(
            () => RequestsAsync(member.DataDirectory),
            requests => requests.Contains(RequestSteps.Receiving, StringComparison.Ordinal)
        );
        member.Pause();
        var stopped = Stopwatch.StartNew();
        while (stopped.Elapsed < TimeSpan.FromSeconds(1))
            await Task.Delay(20, Token);
        member.Resume();
        rest.SetResult();
        Assert.Equal(HttpStatusCode.OK, await sending);
        await member.StopAsync();
        Assert.Contains(Steps(member.Log()), step =>
            step.Name == RequestSteps.Paused && step.Duration > TimeSpan.FromSeconds(0.7)
        );
    }

    /// <summary>Sends a put in two halves and returns the HTTP status code.</summary>
    /// <param name="url">The client URL of the member.</param>
    /// <param name="rest">The task that must complete before the second half is sent.</param>
    static async Task<HttpStatusCode> PutSlowlyAsync(string url, Task rest)
    {
        var put = new PutRequest
        {
            Key = ByteString.CopyFromUtf8("/slow"),
            Value = ByteString.CopyFrom(new byte[300_000]),
        };
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, url + "/etcdserverpb.KV/Put")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new SlowMessage(put.ToByteArray(), rest),
        };
        using var response = await http.SendAsync(request, Token);
        return response.StatusCode;
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task With_unresponsive_followers_a_put_waits_for_other_members_and_then_for_an_election()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var others = cluster.Members.Where(member => member != leader).ToList();
        others.ForEach(member => member.Pause());
        var put = new KV.KVClient(leader.Channel)
            .PutAsync(new() { Key = ByteString.CopyFromUtf8("/away") }, cancellationToken: Token)
            .ResponseAsync;
        var requests = "";
        while (!put.IsCompleted && !requests.Contains(RequestSteps.WaitingForElection, StringComparison.Ordinal))
            requests = await RequestsAsync(leader.DataDirectory);
        others.ForEach(member => member.Resume());
        try
        {
            await put;
        }
        catch (RpcException)
        {
            // On a busy machine, the put may time out. The same steps are reported whether or not it times out.
        }

        await leader.StopAsync();
        var steps = Steps(leader.Log()).ToList();
        Assert.Contains(steps, step => step.Name == RequestSteps.WaitingForElection);
        Assert.True(
            steps.MaxBy(step => step.Duration).Name is RequestSteps.WaitingForMembers or RequestSteps.WaitingForElection
        );
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_lost_peer_connection_is_logged_once()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var lost = cluster.Members.First(member => member != leader);
        var id = new Raft.NodeId((await lost.StatusAsync(Token)).Header.MemberId).ToString();
        lost.Kill();
        await WaitForLogLinesAsync("lost TCP streaming connection with remote peer", 1);
        lost.Start();
        await lost.WaitUntilReadyAsync(Token);
        await WaitForLogLinesAsync("peer became active", 2);
        Assert.Equal(1, CountLogLines("lost TCP streaming connection with remote peer"));

        int CountLogLines(string message) =>
            leader
                .Log()
                .Split('\n')
                .Count(line =>
                    line.Contains(message, StringComparison.Ordinal) && line.Contains(id, StringComparison.Ordinal)
                );

        async Task WaitForLogLinesAsync(string message, int times)
        {
            await Wait.UntilAsync(() => CountLogLines(message) >= times);
        }
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task The_debug_command_reports_a_suspended_member()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        cluster[0].Pause();
        foreach (var command in new[] { "requests", "threads" })
        {
            var (code, _, error) = await Commands.RunAsync(
                Binaries.Store,
                ["debug", command, "--data-dir=" + cluster[0].DataDirectory],
                null,
                Token
            );
            Assert.Equal(1, code);
            Assert.Matches("^store debug: .*suspended.*kill -CONT", error);
        }
    }

    static async Task<string> RequestsAsync(string dataDirectory) =>
        (
            await Commands.RunAsync(Binaries.Store, ["debug", "requests", "--data-dir=" + dataDirectory], null, Token)
        ).Output;

    /// <summary>Returns the steps of the last put that was logged as slow.</summary>
    static IEnumerable<(string Name, TimeSpan Duration)> Steps(string log) =>
        from step in log.Split('\n')
            .Where(line =>
                line.Contains("request stats", StringComparison.Ordinal)
                && line.Contains("KV/Put", StringComparison.Ordinal)
            )
            .Select(line => JsonElement.Parse(line))
            .Last()
            .GetProperty("steps")
            .EnumerateArray()
        let text = step.GetString()!
        let separator = text.LastIndexOf(' ')
        select (text[..separator], GoDuration.Parse(text[(separator + 1)..])!.Value);

    /// <summary>A gRPC message whose second half is delayed.</summary>
    sealed class SlowMessage : HttpContent
    {
        readonly byte[] message;
        readonly Task rest;

        public SlowMessage(byte[] message, Task rest)
        {
            (this.message, this.rest) = (message, rest);
            Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        }

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(new byte[] { 0 }, Token);
            await stream.WriteAsync(BitConverter.GetBytes(IPAddress.HostToNetworkOrder(message.Length)), Token);
            await stream.WriteAsync(message.AsMemory(0, message.Length / 2), Token);
            await stream.FlushAsync(Token);
            await rest;
            await stream.WriteAsync(message.AsMemory(message.Length / 2), Token);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
