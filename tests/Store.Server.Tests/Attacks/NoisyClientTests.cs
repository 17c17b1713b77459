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

/// <summary>
/// Verifies that one client cannot monopolize shared resources such as request slots, CPU, the server log and the
/// metrics page.
/// </summary>
[Tier2]
public sealed class NoisyClientTests
{
    static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(15);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Unfinished_requests_do_not_block_other_requests_from_the_same_client()
    {
        await using var store = await MemberProcess.StartSingleAsync("--max-client-requests=4");
        using var http = TlsClientTests.Http(null);
        for (var i = 0; i < 40; i++)
        {
            // The message header announces 100 bytes that never arrive.
            var content = new UnfinishedMessage(0, 0, 0, 0, 100, 1);
            _ = http.PostAsync(store.ClientUrl + "/etcdserverpb.KV/Put", content, Token);
            await content.Started;
        }

        using var channel = GrpcChannel.ForAddress(store.ClientUrl, new() { HttpClient = http });
        await new KV.KVClient(channel).PutAsync(
            new() { Key = AuthEnabledStore.Text("a") },
            deadline: DateTime.UtcNow + TestTimeout,
            cancellationToken: Token
        );
    }

    /// <summary>
    /// Unless they are coalesced, a few hundred concurrent metrics requests can overload the leader and trigger an
    /// election.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task Requests_that_arrive_while_a_page_is_being_rendered_share_the_next_rendering()
    {
        var renderCount = 0;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var hold = new ManualResetEventSlim();
        var page = new CoalescedPage(() =>
        {
            renderCount++;
            started.TrySetResult();
            hold.Wait(Token);
            return new[] { (byte)renderCount };
        });
        var first = Task.Run(() => page.GetAsync(Token), Token);
        await started.Task.WaitAsync(TestTimeout, Token);
        var others = Enumerable.Range(0, 100).Select(_ => page.GetAsync(Token)).ToList();
        hold.Set();
        Assert.Equal(1, (await first).Span[0]);
        Assert.All(await Task.WhenAll(others), other => Assert.Equal(2, other.Span[0]));
    }

    /// <summary>Each open watch stream uses tens of kilobytes of memory.</summary>
    [Theory]
    [Soak(Shard.Members)]
    [InlineData("one byte of a request")]
    [InlineData("an unauthenticated request")]
    [InlineData("a request from a user")]
    public async Task Only_an_authorized_client_can_open_thousands_of_watches_on_one_connection(string payload)
    {
        const int StreamCount = 3_000;
        await using var store = await AuthEnabledStore.StartAsync();
        using var http = TlsClientTests.Http(null);
        var isUser = payload.EndsWith("user", StringComparison.Ordinal);
        if (isUser)
            http.DefaultRequestHeaders.Add("token", store.Alice.GetValue("token"));
        var request = new WatchRequest { CreateRequest = new() { Key = AuthEnabledStore.Text("a") } }.ToByteArray();
        byte[] message = payload.StartsWith("one", StringComparison.Ordinal)
            ? [0]
            : [0, 0, 0, 0, (byte)request.Length, .. request];
        List<Task> watches = [];
        for (var i = 0; i < StreamCount && !watches.Exists(watch => watch.IsCompleted); i++)
        {
            var content = new UnfinishedMessage(message);
            watches.Add(http.PostAsync(store.Process.ClientUrl + "/etcdserverpb.Watch/Watch", content, Token));
            await Task.WhenAny(content.Started, watches[^1]);
        }
        if (!isUser)
        {
            await Assert.ThrowsAsync<HttpRequestException>(() =>
                Task.WhenAny(watches).Unwrap().WaitAsync(TestTimeout, Token)
            );
            return;
        }
        using var channel = GrpcChannel.ForAddress(store.Process.ClientUrl, new() { HttpClient = http });
        await new KV.KVClient(channel).PutAsync(
            new() { Key = AuthEnabledStore.Text("a") },
            deadline: DateTime.UtcNow + TestTimeout,
            cancellationToken: Token
        );
        Assert.DoesNotContain(watches, watch => watch.IsCompleted);
    }

    /// <summary>
    /// An Observe call no longer counts as a pending request once it has been fully received and authorized.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task A_connection_supports_thousands_of_observers_whose_requests_arrive_in_fragments()
    {
        const int StreamCount = 3_000;
        const int BatchSize = 300;
        await using var store = await AuthEnabledStore.StartAsync();
        using var http = TlsClientTests.Http(null);
        http.DefaultRequestHeaders.Add("token", store.Alice.GetValue("token"));
        List<Task> observers = [];
        while (observers.Count < StreamCount)
        {
            // Each request encodes the election name "a".
            var requests = Enumerable
                .Range(0, BatchSize)
                .Select(_ => new FragmentedMessage([0, 0, 0, 0, 3], [0x0a, 1, (byte)'a']))
                .ToList();
            foreach (var request in requests)
                observers.Add(
                    http.PostAsync(store.Process.ClientUrl + "/v3electionpb.Election/Observe", request, Token)
                );
            await Task.WhenAll(requests.Select(request => request.Sent)).WaitAsync(TestTimeout, Token);
        }
        using var channel = GrpcChannel.ForAddress(store.Process.ClientUrl, new() { HttpClient = http });
        await new KV.KVClient(channel).PutAsync(
            new() { Key = AuthEnabledStore.Text("a") },
            deadline: DateTime.UtcNow + TestTimeout,
            cancellationToken: Token
        );
        Assert.DoesNotContain(observers, observer => observer.IsCompleted);
    }

    /// <summary>
    /// A client that leaks watches opens another connection when the current one reaches its stream limit.
    /// </summary>
    [Fact]
    public async Task A_client_cannot_bypass_the_stream_limit_by_opening_more_connections()
    {
        const int StreamsPerConnection = 500;
        await using var store = await MemberProcess.StartSingleAsync(
            "--memory-budget=256MiB",
            $"--max-concurrent-streams={StreamsPerConnection}"
        );
        var maxStreams = 2 * StreamsPerConnection - 1;
        using var first = TlsClientTests.Http(null);
        using var second = TlsClientTests.Http(null);
        var request = new WatchRequest { CreateRequest = new() { Key = AuthEnabledStore.Text("a") } }.ToByteArray();
        List<Task<HttpResponseMessage>> watches = [];
        for (var i = 0; i <= maxStreams; i++)
        {
            var content = new UnfinishedMessage([0, 0, 0, 0, (byte)request.Length, .. request]);
            var http = i < StreamsPerConnection ? first : second;
            watches.Add(http.PostAsync(store.ClientUrl + "/etcdserverpb.Watch/Watch", content, Token));
            await Task.WhenAny(content.Started, watches[^1]);
            // The member reads the two connections independently, so later streams could overtake the earlier ones.
            if (i == StreamsPerConnection)
                await WaitForWatchStreamsAsync(store, i + 1);
        }
        using var rejected = await await Task.WhenAny(watches).WaitAsync(TestTimeout, Token);
        Assert.Equal(
            StatusMapping.ToStatus(State.StoreError.TooManyRequests).Detail,
            Assert.Single(rejected.Headers.GetValues("grpc-message"))
        );
        Assert.DoesNotContain(watches[..(StreamsPerConnection + 1)], watch => watch.IsCompleted);
    }

    [Fact]
    public async Task Failed_authentication_attempts_do_not_block_other_clients()
    {
        await using var store = await AuthEnabledStore.StartAsync("--bcrypt-cost=11");
        Task[] wrong = [.. Enumerable.Range(0, 100).Select(_ => store.AuthenticateAsync("alice", "wrong"))];
        await Task.WhenAny(wrong);
        using var other = GrpcChannel.ForAddress(
            store.Process.ClientUrl,
            new() { HttpHandler = CreateHandlerFrom("127.0.0.2") }
        );
        await new Auth.AuthClient(other).AuthenticateAsync(
            new() { Name = "bob", Password = AuthEnabledStore.PasswordOf("bob") },
            cancellationToken: Token
        );
        Assert.InRange(wrong.Count(login => login.IsCompleted), 1, wrong.Length / 2);
    }

    /// <summary>Each request reads all values to find the largest one.</summary>
    [Fact]
    public async Task Range_requests_that_scan_many_keys_are_queued_by_flow_control()
    {
        const int Batch = 128;
        const int Keys = 100 * Batch;
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var kv = new KV.KVClient(channel);
        for (var i = 0; i < Keys; i += Batch)
        {
            var puts = Enumerable
                .Range(i, Batch)
                .Select(number => AuthEnabledStore.Text($"key-{number:d5}"))
                .Select(key => new RequestOp
                {
                    RequestPut = new() { Key = key, Value = key },
                });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
        var largest = new RangeRequest
        {
            Key = AuthEnabledStore.Text("k"),
            RangeEnd = AuthEnabledStore.Text("l"),
            SortTarget = RangeRequest.Types.SortTarget.Value,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var responses = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(_ => kv.RangeAsync(largest, cancellationToken: Token).ResponseAsync)
        );
        Assert.All(responses, response => Assert.Equal($"key-{Keys - 1:d5}", response.Kvs.Single().Key.ToStringUtf8()));
        using var http = TlsClientTests.Http(null);
        Assert.DoesNotContain(
            "\nstorecluster_requests_queued_total 0\n",
            await http.GetStringAsync(store.ClientUrl + "/metrics", Token),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Authentication_timing_does_not_reveal_whether_a_user_exists()
    {
        await using var store = await AuthEnabledStore.StartAsync("--bcrypt-cost=11");
        var known = await MeasureFastestAttemptAsync("alice");
        Assert.InRange(await MeasureFastestAttemptAsync("unknown"), known / 4, TimeSpan.MaxValue);

        async Task<TimeSpan> MeasureFastestAttemptAsync(string name)
        {
            var fastest = TimeSpan.MaxValue;
            for (var i = 0; i < 4; i++)
            {
                var start = Stopwatch.GetTimestamp();
                await Assert.ThrowsAsync<RpcException>(() => store.AuthenticateAsync(name, "wrong"));
                var elapsed = Stopwatch.GetElapsedTime(start);
                fastest = elapsed < fastest ? elapsed : fastest;
            }
            return fastest;
        }
    }

    static Task WaitForWatchStreamsAsync(MemberProcess store, int count) =>
        Wait.UntilAsync(
            async () => await store.MetricAsync("etcd_debugging_mvcc_watch_stream_total") == count,
            TestTimeout
        );

    [Fact]
    [Soak(Shard.Members)]
    public async Task Failed_authentication_attempts_do_not_flood_the_log()
    {
        await using var store = await AuthEnabledStore.StartAsync();
        var name = new string('\n', 1_000_000);
        var start = Stopwatch.GetTimestamp();
        for (var i = 0; i < 2 * TokenBucket.LogBurst; i++)
            await Assert.ThrowsAsync<RpcException>(() => store.AuthenticateAsync(i == 0 ? name : "unknown", "wrong"));
        Assert.Equal(0, await store.Process.StopAsync());
        Assert.InRange(store.Process.Log().Length, 1, 100_000);
        // The rate limit refills over time, so a slow machine may log more lines.
        var maxLines = TokenBucket.LogBurst + (int)Stopwatch.GetElapsedTime(start).TotalSeconds + 1;
        Assert.InRange(store.Process.Log().Split("invalid authentication").Length - 1, 1, maxLines);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_client_that_never_reads_its_metrics_responses_does_not_block_other_scrapers()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(IPAddress.Loopback, store.ClientPort, Token);
        var requests = string.Concat(Enumerable.Repeat("GET /metrics HTTP/1.1\r\nHost: store\r\n\r\n", 2_000));
        await client.GetStream().WriteAsync(AuthEnabledStore.Text(requests).Memory, Token);
        using var http = new HttpClient { Timeout = TestTimeout };
        // Wait until the unread responses have filled the socket buffers and the transfer stalls.
        for (var (before, now) = (-1, 0); now == 0 || now != before; (before, now) = (now, client.Available))
            await Task.Delay(200, Token);
        for (var i = 0; i < 5; i++)
            Assert.NotEmpty(await http.GetStringAsync(store.ClientUrl + "/metrics", Token));
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_connection_has_at_most_one_metrics_request_in_flight()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var greedy = TlsClientTests.Http(null);
        Task[] unread =
        [
            .. Enumerable
                .Range(0, 50)
                .Select(_ =>
                    greedy.GetAsync(store.ClientUrl + "/metrics", HttpCompletionOption.ResponseHeadersRead, Token)
                ),
        ];
        await Task.WhenAny(unread);
        using var http = TlsClientTests.Http(null);
        Assert.Contains(
            "\npromhttp_metric_handler_requests_in_flight 2\n",
            await http.GetStringAsync(store.ClientUrl + "/metrics", Token),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Creates a handler that connects from the given address. Without certificates or users, the source address
    /// identifies the client.
    /// </summary>
    internal static SocketsHttpHandler CreateHandlerFrom(string address) =>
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

    /// <summary>A request body that is sent in two fragments.</summary>
    sealed class FragmentedMessage : HttpContent
    {
        readonly TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly byte[] first;
        readonly byte[] second;

        public FragmentedMessage(byte[] first, byte[] second)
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

    /// <summary>A request body that sends the given bytes and then stays open.</summary>
    internal sealed class UnfinishedMessage : HttpContent
    {
        readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly TaskCompletionSource aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly byte[] bytes;

        public UnfinishedMessage(params byte[] bytes)
        {
            this.bytes = bytes;
            Headers.ContentType = new("application/grpc");
        }

        public Task Started => started.Task;

        /// <summary>Resets the stream, which HttpClient does not do while the content is being sent.</summary>
        public void Abort() => aborted.SetCanceled();

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(bytes, Token);
            await stream.FlushAsync(Token);
            started.SetResult();
            await aborted.Task.WaitAsync(Token);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }
    }
}
