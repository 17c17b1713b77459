using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.SlowLog;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Puts that are slow for a known reason: what the member tells of them must lead there.</summary>
public sealed class SlowWriteTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_that_sends_slowly_is_the_cause_itself()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--warning-unary-request-duration=1ms");
        var rest = new TaskCompletionSource();
        var sending = PutSlowlyAsync(store.Url, rest.Task);
        var requests = "";
        while (!requests.Contains(RequestSteps.Receiving, StringComparison.Ordinal))
            requests = await RequestsAsync(store.Folder);
        rest.SetResult();
        Assert.Equal(HttpStatusCode.OK, await sending);
        Assert.Equal(0, await store.StopAsync(Token));
        Assert.Equal(RequestSteps.Receiving, Steps(store.Output).MaxBy(step => step.Took).Name);
    }

    /// <summary>As with a CPU limit that is used up: no client, disk or member is to blame.</summary>
    [Fact]
    public async Task A_member_that_stood_still_says_so()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        var rest = new TaskCompletionSource();
        var sending = PutSlowlyAsync(member.ClientUrl, rest.Task);
        while (!(await RequestsAsync(member.DataDirectory)).Contains(RequestSteps.Receiving, StringComparison.Ordinal))
            continue;
        member.Pause();
        var stopped = Stopwatch.StartNew();
        while (stopped.Elapsed < TimeSpan.FromSeconds(1))
            await Task.Delay(20, Token);
        member.Resume();
        rest.SetResult();
        Assert.Equal(HttpStatusCode.OK, await sending);
        await member.StopAsync();
        Assert.Contains(Steps(member.Log()), step =>
            step.Name == RequestSteps.StandingStill && step.Took > TimeSpan.FromSeconds(0.7)
        );
    }

    /// <param name="rest">The second half of the message goes when this has ended.</param>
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
        using var answer = await http.SendAsync(request, Token);
        return answer.StatusCode;
    }

    [Fact]
    public async Task Members_that_are_away_are_waited_for_and_then_an_election()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var others = cluster.Members.Where(member => member != leader).ToList();
        others.ForEach(member => member.Pause());
        var put = new KV.KVClient(leader.Channel)
            .PutAsync(new() { Key = ByteString.CopyFromUtf8("/away") }, cancellationToken: Token)
            .ResponseAsync;
        var requests = "";
        while (!put.IsCompleted && !requests.Contains(RequestSteps.Election, StringComparison.Ordinal))
            requests = await RequestsAsync(leader.DataDirectory);
        others.ForEach(member => member.Resume());
        try
        {
            await put;
        }
        catch (RpcException)
        {
            // On a busy machine it was too late for this put. What it waited for is the same.
        }

        await leader.StopAsync();
        var steps = Steps(leader.Log()).ToList();
        Assert.Contains(steps, step => step.Name == RequestSteps.Election);
        Assert.True(steps.MaxBy(step => step.Took).Name is RequestSteps.Members or RequestSteps.Election);
    }

    [Fact]
    public async Task A_member_that_goes_is_told_of_once()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var lost = cluster.Members.First(member => member != leader);
        var id = new Raft.NodeId((await lost.StatusAsync(Token)).Header.MemberId).ToString();
        lost.Kill();
        await UntilToldAsync("lost TCP streaming connection with remote peer", 1);
        lost.Start();
        await lost.WaitUntilReadyAsync(Token);
        await UntilToldAsync("peer became active", 2);
        Assert.Equal(1, Told("lost TCP streaming connection with remote peer"));

        int Told(string message) =>
            leader
                .Log()
                .Split('\n')
                .Count(line =>
                    line.Contains(message, StringComparison.Ordinal) && line.Contains(id, StringComparison.Ordinal)
                );

        async Task UntilToldAsync(string message, int times)
        {
            while (Told(message) < times)
                await Task.Delay(20, Token);
        }
    }

    [Fact]
    public async Task Of_a_member_that_is_stopped_the_debug_command_says_so()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        cluster[0].Pause();
        foreach (var command in new[] { "requests", "threads" })
        {
            var (code, _, error) = await StoreUnderTest.RunAsync(
                StoreUnderTest.Executable,
                ["debug", command, "--data-dir=" + cluster[0].DataDirectory],
                null,
                Token
            );
            Assert.Equal(1, code);
            Assert.StartsWith(
                "store debug: the member does not answer: it is stopped",
                error,
                StringComparison.Ordinal
            );
        }
    }

    static async Task<string> RequestsAsync(string dataDirectory) =>
        (
            await StoreUnderTest.RunAsync(
                StoreUnderTest.Executable,
                ["debug", "requests", "--data-dir=" + dataDirectory],
                null,
                Token
            )
        ).Output;

    /// <summary>Of the last put that the log calls slow.</summary>
    static IEnumerable<(string Name, TimeSpan Took)> Steps(string log) =>
        from step in log.Split('\n')
            .Where(line =>
                line.Contains("request stats", StringComparison.Ordinal)
                && line.Contains("KV/Put", StringComparison.Ordinal)
            )
            .Select(line => JsonDocument.Parse(line).RootElement)
            .Last()
            .GetProperty("steps")
            .EnumerateArray()
        let text = step.GetString()!
        let blank = text.LastIndexOf(' ')
        select (text[..blank], GoDuration.Parse(text[(blank + 1)..])!.Value);

    /// <summary>One gRPC message, the second half of it later.</summary>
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
