using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Http;
using Store.Rpc.Wire;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Server.Tests;

/// <summary>One client takes what all need: turns, processors, the log, a page.</summary>
[Trait("Length", "Long")]
public sealed class CrowdingTests
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Requests_that_never_end_keep_out_no_other_of_the_same_client()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--client-requests-max=4");
        using var http = TlsClientTests.Http(null);
        for (var i = 0; i < 40; i++)
        {
            // A hundred bytes are to come.
            var content = new UnfinishedMessage(0, 0, 0, 0, 100, 1);
            _ = http.PostAsync(store.Url + "/etcdserverpb.KV/Put", content, Token);
            await content.Begun;
        }

        using var channel = GrpcChannel.ForAddress(store.Url, new() { HttpClient = http });
        await new KV.KVClient(channel).PutAsync(
            new() { Key = GuardedStore.Text("a") },
            deadline: DateTime.UtcNow + Patience,
            cancellationToken: Token
        );
    }

    /// <summary>Some hundred pages of metrics at once cost a leader its leadership.</summary>
    [Fact]
    public async Task Who_asks_for_a_page_while_one_is_made_shares_the_next_with_all_others()
    {
        var made = 0;
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var hold = new ManualResetEventSlim();
        var page = new CoalescedPage(() =>
        {
            made++;
            begun.TrySetResult();
            hold.Wait(Token);
            return new[] { (byte)made };
        });
        var first = Task.Run(() => page.GetAsync(Token), Token);
        await begun.Task.WaitAsync(Patience, Token);
        var others = Enumerable.Range(0, 100).Select(_ => page.GetAsync(Token)).ToList();
        hold.Set();
        Assert.Equal(1, (await first).Span[0]);
        Assert.All(await Task.WhenAll(others), other => Assert.Equal(2, other.Span[0]));
    }

    /// <summary>Each takes some ten kilobytes.</summary>
    [Theory]
    [InlineData("one byte of its request")]
    [InlineData("a request without a login")]
    [InlineData("a request of a user")]
    public async Task A_connection_has_thousands_of_watches_only_for_who_may_watch(string each)
    {
        const int Many = 3_000;
        await using var store = await GuardedStore.StartAsync();
        using var http = TlsClientTests.Http(null);
        var isUser = each.EndsWith("user", StringComparison.Ordinal);
        if (isUser)
            http.DefaultRequestHeaders.Add("token", store.Alice.GetValue("token"));
        var request = new WatchRequest { CreateRequest = new() { Key = GuardedStore.Text("a") } }.ToByteArray();
        byte[] message = each.StartsWith("one", StringComparison.Ordinal)
            ? [0]
            : [0, 0, 0, 0, (byte)request.Length, .. request];
        List<Task> watches = [];
        for (var i = 0; i < Many && !watches.Exists(watch => watch.IsCompleted); i++)
        {
            var content = new UnfinishedMessage(message);
            watches.Add(http.PostAsync(store.Process.Url + "/etcdserverpb.Watch/Watch", content, Token));
            await Task.WhenAny(content.Begun, watches[^1]);
        }
        if (!isUser)
        {
            await Assert.ThrowsAsync<HttpRequestException>(() =>
                Task.WhenAny(watches).Unwrap().WaitAsync(Patience, Token)
            );
            return;
        }
        using var channel = GrpcChannel.ForAddress(store.Process.Url, new() { HttpClient = http });
        await new KV.KVClient(channel).PutAsync(
            new() { Key = GuardedStore.Text("a") },
            deadline: DateTime.UtcNow + Patience,
            cancellationToken: Token
        );
        Assert.DoesNotContain(watches, watch => watch.IsCompleted);
    }

    /// <summary>Their requests are there, and they are let in.</summary>
    [Fact]
    public async Task A_connection_has_thousands_of_observers_whose_requests_came_in_pieces()
    {
        const int Many = 3_000;
        const int AtOnce = 300;
        await using var store = await GuardedStore.StartAsync();
        using var http = TlsClientTests.Http(null);
        http.DefaultRequestHeaders.Add("token", store.Alice.GetValue("token"));
        List<Task> observers = [];
        while (observers.Count < Many)
        {
            // The name "a".
            var requests = Enumerable
                .Range(0, AtOnce)
                .Select(_ => new TornMessage([0, 0, 0, 0, 3], [0x0a, 1, (byte)'a']))
                .ToList();
            foreach (var request in requests)
                observers.Add(http.PostAsync(store.Process.Url + "/v3electionpb.Election/Observe", request, Token));
            await Task.WhenAll(requests.Select(request => request.Sent)).WaitAsync(Patience, Token);
        }
        using var channel = GrpcChannel.ForAddress(store.Process.Url, new() { HttpClient = http });
        await new KV.KVClient(channel).PutAsync(
            new() { Key = GuardedStore.Text("a") },
            deadline: DateTime.UtcNow + Patience,
            cancellationToken: Token
        );
        Assert.DoesNotContain(observers, observer => observer.IsCompleted);
    }

    /// <summary>A program that forgets to end its watches opens another connection when one is full.</summary>
    [Fact]
    public async Task More_connections_give_a_client_no_streams_without_end()
    {
        const int OfConnection = 500;
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            "--memory-budget=256MiB",
            $"--max-concurrent-streams={OfConnection}"
        );
        var most = 2 * OfConnection - 1;
        using var first = TlsClientTests.Http(null);
        using var second = TlsClientTests.Http(null);
        var request = new WatchRequest { CreateRequest = new() { Key = GuardedStore.Text("a") } }.ToByteArray();
        List<Task<HttpResponseMessage>> watches = [];
        for (var i = 0; i <= most; i++)
        {
            var content = new UnfinishedMessage([0, 0, 0, 0, (byte)request.Length, .. request]);
            var http = i < OfConnection ? first : second;
            watches.Add(http.PostAsync(store.Url + "/etcdserverpb.Watch/Watch", content, Token));
            await Task.WhenAny(content.Begun, watches[^1]);
        }
        using var refused = await await Task.WhenAny(watches).WaitAsync(Patience, Token);
        Assert.Equal(
            StatusMapping.ToStatus(State.StoreError.TooManyRequests).Detail,
            Assert.Single(refused.Headers.GetValues("grpc-message"))
        );
        Assert.DoesNotContain(watches[..(OfConnection + 1)], watch => watch.IsCompleted);
    }

    [Fact]
    public async Task Wrong_passwords_keep_out_no_other_client()
    {
        await using var store = await GuardedStore.StartAsync("--bcrypt-cost=11");
        Task[] wrong = [.. Enumerable.Range(0, 100).Select(_ => store.LogInAsync("alice", "wrong"))];
        await Task.WhenAny(wrong);
        using var other = GrpcChannel.ForAddress(store.Process.Url, new() { HttpHandler = From("127.0.0.2") });
        await new Auth.AuthClient(other).AuthenticateAsync(
            new() { Name = "bob", Password = GuardedStore.PasswordOf("bob") },
            cancellationToken: Token
        );
        Assert.InRange(wrong.Count(login => login.IsCompleted), 1, wrong.Length / 2);
    }

    /// <summary>Each reads all values to find the largest one.</summary>
    [Fact]
    public async Task Searches_through_many_keys_take_turns()
    {
        const int Batch = 128;
        const int Keys = 100 * Batch;
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
        var kv = new KV.KVClient(channel);
        for (var i = 0; i < Keys; i += Batch)
        {
            var puts = Enumerable
                .Range(i, Batch)
                .Select(number => GuardedStore.Text($"key-{number:d5}"))
                .Select(key => new RequestOp
                {
                    RequestPut = new() { Key = key, Value = key },
                });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
        var largest = new RangeRequest
        {
            Key = GuardedStore.Text("k"),
            RangeEnd = GuardedStore.Text("l"),
            SortTarget = RangeRequest.Types.SortTarget.Value,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var answers = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(_ => kv.RangeAsync(largest, cancellationToken: Token).ResponseAsync)
        );
        Assert.All(answers, answer => Assert.Equal($"key-{Keys - 1:d5}", answer.Kvs.Single().Key.ToStringUtf8()));
        using var http = TlsClientTests.Http(null);
        Assert.DoesNotContain(
            "\nstorecluster_requests_waited_total 0\n",
            await http.GetStringAsync(store.Url + "/metrics", Token),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Names_of_users_cannot_be_told_by_how_long_a_login_takes()
    {
        await using var store = await GuardedStore.StartAsync("--bcrypt-cost=11");
        var known = await LeastAsync("alice");
        Assert.InRange(await LeastAsync("nobody"), known / 4, TimeSpan.MaxValue);

        async Task<TimeSpan> LeastAsync(string name)
        {
            var least = TimeSpan.MaxValue;
            for (var i = 0; i < 4; i++)
            {
                var start = Stopwatch.GetTimestamp();
                await Assert.ThrowsAsync<RpcException>(() => store.LogInAsync(name, "wrong"));
                var took = Stopwatch.GetElapsedTime(start);
                least = took < least ? took : least;
            }
            return least;
        }
    }

    [Fact]
    public async Task Logins_do_not_fill_the_log()
    {
        await using var store = await GuardedStore.StartAsync();
        var name = new string('\n', 1_000_000);
        var start = Stopwatch.GetTimestamp();
        for (var i = 0; i < 2 * TokenBucket.LogBurst; i++)
            await Assert.ThrowsAsync<RpcException>(() => store.LogInAsync(i == 0 ? name : "nobody", "wrong"));
        Assert.Equal(0, await store.Process.StopAsync(Token));
        Assert.InRange(store.Process.Output.Length, 1, 100_000);
        // A machine that takes minutes for this may write more.
        var linesMax = TokenBucket.LogBurst + (int)Stopwatch.GetElapsedTime(start).TotalSeconds + 1;
        Assert.InRange(store.Process.Output.Split("invalid authentication").Length - 1, 1, linesMax);
    }

    [Fact]
    public async Task Whoever_asks_for_metrics_and_never_reads_them_keeps_nobody_from_reading_them()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(IPAddress.Loopback, store.ClientPort, Token);
        var requests = string.Concat(Enumerable.Repeat("GET /metrics HTTP/1.1\r\nHost: store\r\n\r\n", 2_000));
        await client.GetStream().WriteAsync(GuardedStore.Text(requests).Memory, Token);
        using var http = new HttpClient { Timeout = Patience };
        // Its answers fill what lies between the two, and then nothing of them moves.
        for (var (before, now) = (-1, 0); now == 0 || now != before; (before, now) = (now, client.Available))
            await Task.Delay(200, Token);
        for (var i = 0; i < 5; i++)
            Assert.NotEmpty(await http.GetStringAsync(store.Url + "/metrics", Token));
    }

    [Fact]
    public async Task A_connection_has_one_page_of_metrics_made_at_a_time_however_many_it_asks_for()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var greedy = TlsClientTests.Http(null);
        Task[] unread =
        [
            .. Enumerable
                .Range(0, 50)
                .Select(_ => greedy.GetAsync(store.Url + "/metrics", HttpCompletionOption.ResponseHeadersRead, Token)),
        ];
        await Task.WhenAny(unread);
        using var http = TlsClientTests.Http(null);
        Assert.Contains(
            "\npromhttp_metric_handler_requests_in_flight 2\n",
            await http.GetStringAsync(store.Url + "/metrics", Token),
            StringComparison.Ordinal
        );
    }

    /// <summary>A client of its own: without certificates and users, that is an address.</summary>
    static SocketsHttpHandler From(string address) =>
        new()
        {
            ConnectCallback = async (context, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };

    /// <summary>Comes in two pieces.</summary>
    sealed class TornMessage : HttpContent
    {
        readonly TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly byte[] first;
        readonly byte[] second;

        public TornMessage(byte[] first, byte[] second)
        {
            (this.first, this.second) = (first, second);
            Headers.ContentType = new("application/grpc");
        }

        public Task Sent => sent.Task;

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(first, Token);
            await stream.FlushAsync(Token);
            await Task.Delay(100, Token);
            await stream.WriteAsync(second, Token);
            sent.SetResult();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }
    }

    /// <summary>Sends that, and has not ended.</summary>
    sealed class UnfinishedMessage : HttpContent
    {
        readonly TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly byte[] bytes;

        public UnfinishedMessage(params byte[] bytes)
        {
            this.bytes = bytes;
            Headers.ContentType = new("application/grpc");
        }

        public Task Begun => begun.Task;

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(bytes, Token);
            await stream.FlushAsync(Token);
            begun.SetResult();
            await Task.Delay(Timeout.Infinite, Token);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }
    }
}
