using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;
using Store.State.Auth;
using Testing.Load;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Sends malformed input to a real member, which must not crash, must not leak resources, and must keep serving other
/// clients.
/// </summary>
[AlsoInSoak(Shard.Hostile)]
public sealed class FuzzTests(ITestOutputHelper output)
{
    static readonly int Cases = FuzzHarness.Cases;

    /// <summary>The methods that are excluded because a valid call would legitimately disrupt other clients.</summary>
    static readonly string[] Disruptive =
    [
        "MemberAdd",
        "MemberRemove",
        "MemberUpdate",
        "MemberPromote",
        "Alarm",
        "AuthEnable",
        "MoveLeader",
    ];

    /// <summary>The methods that block until another client acts. The test cancels calls to these methods.</summary>
    static readonly string[] Blocking = ["Lock", "Campaign", "Observe"];

    /// <summary>A gRPC message prefix with an invalid compression flag.</summary>
    static readonly byte[] InvalidPrefix = [9, 0, 0, 0, 0];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static IEnumerable<MethodDescriptor> Methods =>
        new[]
        {
            RpcReflection.Descriptor,
            Store.Protocol.History.HistoryReflection.Descriptor,
            Store.Protocol.Tenants.TenantReflection.Descriptor,
            Store.Protocol.Replication.ReplicationReflection.Descriptor,
            Store.Protocol.Upgrades.UpgradeReflection.Descriptor,
            Store.Protocol.V3lockpb.LockReflection.Descriptor,
            Store.Protocol.V3electionpb.ElectionReflection.Descriptor,
        }
            .SelectMany(file => file.Services)
            .SelectMany(service => service.Methods);

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Requests_with_arbitrary_content_get_a_response() =>
        FuzzAsync((member, random) => SendArbitraryRequestsAsync(member, random, token: null));

    [Fact]
    [Soak(Shard.Hostile)]
    public async Task Arbitrary_requests_of_a_tenant_get_a_response_and_do_not_affect_its_neighbor()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Cancellation);
        var (tenant, neighbor) = (await cluster.CreateTenantAsync("a"), await cluster.CreateTenantAsync("b"));
        await cluster.Root.Auth.UserGrantRoleAsync(
            new() { User = "a", Role = AuthView.History },
            cancellationToken: Cancellation
        );
        var revision = await neighbor.PutAsync("key", "old");
        await neighbor.PutAsync("key", "new");

        await SendArbitraryRequestsAsync(cluster.Members[0], new(Seeds.One()), tenant.Token);

        Assert.Equal(("old", "new"), (await neighbor.GetAsync("key", revision), await neighbor.GetAsync("key")));
        Assert.DoesNotContain(cluster.Members[0].Log().Split('\n'), FuzzHarness.IsStackTrace);
    }

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Gateway_requests_with_malformed_json_or_framing_are_rejected() =>
        FuzzAsync(
            async (member, random) =>
            {
                (string Path, MessageDescriptor Type)[] routes =
                [
                    ("kv/txn", TxnRequest.Descriptor),
                    ("watch", WatchRequest.Descriptor),
                    ("lock/lock", Store.Protocol.V3lockpb.LockRequest.Descriptor),
                    ("election/proclaim", Store.Protocol.V3electionpb.ProclaimRequest.Descriptor),
                    ("history/difference", Store.Protocol.History.DifferenceRequest.Descriptor),
                ];
                var messages = new RandomMessages(random);
                for (var n = 0; n < Cases / 4; n++)
                {
                    var (path, type) = routes[random.Next(routes.Length)];
                    var json = Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(messages.Create(type)));
                    byte[] chunks = [.. Encoding.ASCII.GetBytes($"{json.Length:x}\r\n"), .. json, .. "\r\n0\r\n\r\n"u8];
                    var (framing, body) = random.Next(3) switch
                    {
                        0 => ($"Content-Length: {json.Length}", json),
                        1 => ("Transfer-Encoding: chunked", chunks),
                        _ => ("Transfer-Encoding: chunked", [(byte)'x', .. chunks]),
                    };
                    var head = Encoding.ASCII.GetBytes(
                        $"POST /v3/{path} HTTP/1.1\r\nHost: localhost\r\n{framing}\r\n\r\n"
                    );
                    using var connection = await RawConnection.OpenAsync(member.ClientPort, Cancellation);
                    await connection.TrySendAsync((byte[])[.. head, .. messages.Damage(body)], Cancellation);
                    // Without a delay, the member would usually detect the closed connection before it reads the
                    // request.
                    await Task.Delay(5, Cancellation);
                    connection.Finish();
                    await WaitForCloseAsync(connection);
                }
            }
        );

    [Fact]
    public Task Every_method_rejects_malformed_messages() =>
        FuzzAsync(
            async (member, random) =>
            {
                using var http = Client(member);
                foreach (var method in Methods)
                {
                    // The cases are: field number zero, a field length that exceeds the message, an unterminated
                    // varint, an invalid gRPC prefix, a truncated prefix, and a prefix with an oversized length.
                    byte[][] bodies =
                    [
                        Prefixed([0]),
                        Prefixed([0x0a, 0xff, 0xff, 0xff, 0x7f]),
                        Prefixed([0x08, .. Enumerable.Repeat((byte)0xff, 12)]),
                        InvalidPrefix,
                        [0, 0],
                        Prefixed(RandomBytes(random, 40), 0x7fffffff),
                    ];
                    foreach (var body in bodies)
                        Assert.NotEqual(0, await CallAsync(http, method, body));
                }
            }
        );

    [Fact]
    public Task Deeply_nested_messages_are_rejected() =>
        FuzzAsync(
            async (member, _) =>
            {
                using var http = Client(member);
                var method = KvMethod("Txn");
                // First nest transactions (Txn.success[0].request_txn.success[0]...), and then nest unknown groups.
                byte[] nested = [];
                for (var depth = 0; depth < 10_000; depth++)
                    nested = Field(2, Field(4, nested));
                Assert.NotEqual(0, await CallAsync(http, method, Prefixed(nested)));
                foreach (var each in Methods.Where(each => !Disruptive.Contains(each.Name)))
                    await CallAsync(
                        http,
                        each,
                        Prefixed([
                            .. Enumerable.Repeat((byte)0x9b, 100_000).Select((b, n) => n % 2 == 0 ? b : (byte)0x06),
                        ])
                    );
            }
        );

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Random_HTTP2_frames_affect_only_their_own_connection() =>
        FuzzAsync(
            async (member, random) =>
            {
                for (var n = 0; n < Cases / 10; n++)
                {
                    using var connection = await RawConnection.OpenHttp2Async(member.ClientPort, Cancellation);
                    for (var frames = random.Next(1, 30); frames > 0; frames--)
                    {
                        var type = (byte)(random.Next(8) == 0 ? random.Next(256) : random.Next(10));
                        if (
                            !await connection.TrySendAsync(
                                RawConnection.Frame(
                                    type,
                                    (byte)random.Next(256),
                                    random.Next(-1, 12),
                                    RandomBytes(random, random.Next(300))
                                ),
                                Cancellation
                            )
                        )
                            break;
                    }

                    connection.Finish();
                    await WaitForCloseAsync(connection);
                }
            }
        );

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Invalid_connection_prefaces_are_rejected_on_the_client_and_peer_ports() =>
        FuzzAsync(
            async (member, random) =>
            {
                byte[][] prefaces =
                [
                    RawConnection.Preface.ToArray(),
                    "GET /raft/connect HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\n"u8.ToArray(),
                    "GET / HTTP/1.1\r\n"u8.ToArray(),
                    [0x16, 0x03, 0x01, 0x02, 0x00, 0x01],
                ];
                for (var n = 0; n < Cases / 10; n++)
                {
                    using var connection = await RawConnection.OpenAsync(
                        random.Next(2) == 0 ? member.ClientPort : member.PeerPort,
                        Cancellation
                    );
                    var preface = prefaces[random.Next(prefaces.Length)];
                    await connection.TrySendAsync(preface.AsMemory(0, random.Next(preface.Length + 1)), Cancellation);
                    await connection.TrySendAsync(RandomBytes(random, random.Next(200)), Cancellation);
                    connection.Finish();
                    await WaitForCloseAsync(connection);
                }
            }
        );

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Connections_that_send_no_preface_or_a_partial_one_are_closed() =>
        FuzzAsync(
            async (member, random) =>
            {
                const int count = 300;
                var slow = new List<RawConnection>();
                for (var n = 0; n < count; n++)
                {
                    var connection = await RawConnection.OpenAsync(
                        n % 3 == 0 ? member.PeerPort : member.ClientPort,
                        Cancellation
                    );
                    slow.Add(connection);
                    if (n % 3 == 0)
                        await connection.TrySendAsync("GET /r"u8.ToArray().AsMemory(0, random.Next(6)), Cancellation);
                    else
                        await connection.TrySendAsync(
                            RawConnection.Preface[..random.Next(RawConnection.Preface.Length)].ToArray(),
                            Cancellation
                        );
                }

                await Task.WhenAll(slow.Select(WaitForCloseAsync));
                slow.ForEach(connection => connection.Dispose());
            }
        );

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Oversized_headers_are_rejected() =>
        FuzzAsync(
            async (member, random) =>
            {
                for (var n = 0; n < 20; n++)
                {
                    using var text = await RawConnection.OpenAsync(member.ClientPort, Cancellation);
                    await text.TrySendAsync(
                        Encoding.ASCII.GetBytes(
                            $"GET /health HTTP/1.1\r\nHost: x\r\nX: {new string('x', 1 << 20)}\r\n\r\n"
                        ),
                        Cancellation
                    );
                    await WaitForCloseAsync(text);

                    using var frames = await RawConnection.OpenHttp2Async(member.ClientPort, Cancellation);
                    await frames.TrySendAsync(
                        RawConnection.Frame(
                            RawConnection.Headers,
                            0,
                            1,
                            RawConnection.CallHeaders("/etcdserverpb.KV/Put")
                        ),
                        Cancellation
                    );
                    byte[] more =
                    [
                        .. Enumerable
                            .Range(0, 80)
                            .SelectMany(i => RawConnection.Header($"x-{i}", new string('y', 100))),
                    ];
                    for (
                        var sent = 0;
                        sent < 2_000
                            && await frames.TrySendAsync(
                                RawConnection.Frame(RawConnection.Continuation, 0, 1, more),
                                Cancellation
                            );
                        sent++
                    ) { }
                    await WaitForCloseAsync(frames);
                }
            }
        );

    /// <summary>Reproduces the HTTP/2 rapid reset attack (CVE-2023-44487) with write, read and watch streams.</summary>
    [Fact]
    [Soak(Shard.Hostile)]
    public Task Rapid_stream_resets_do_not_affect_other_clients() =>
        FuzzAsync(
            async (member, random) =>
            {
                const int batch = 50;
                var resets = 25 * Cases;
                var calls = new[]
                {
                    "/etcdserverpb.KV/Put",
                    "/etcdserverpb.KV/Range",
                    "/etcdserverpb.Watch/Watch",
                    "/etcdserverpb.Lease/LeaseKeepAlive",
                }
                    .Select(path => RawConnection.CallHeaders(path))
                    .ToArray();
                for (var sent = 0; sent < resets; )
                {
                    using var connection = await RawConnection.OpenHttp2Async(member.ClientPort, Cancellation);
                    var reading = connection.ReadToEndAsync(Cancellation);
                    var open = true;
                    for (var stream = 1; open && sent < resets && stream < 20_000; )
                    {
                        var bytes = new List<byte>();
                        for (var n = 0; n < batch; n++, stream += 2, sent++)
                        {
                            bytes.AddRange(
                                RawConnection.Frame(
                                    RawConnection.Headers,
                                    RawConnection.EndHeaders,
                                    stream,
                                    calls[random.Next(calls.Length)]
                                )
                            );
                            bytes.AddRange(RawConnection.Frame(RawConnection.Reset, 0, stream, [0, 0, 0, 8]));
                        }

                        open = !reading.IsCompleted && await connection.TrySendAsync(bytes.ToArray(), Cancellation);
                    }

                    connection.Finish();
                    await reading.WaitAsync(TimeSpan.FromSeconds(60), Cancellation);
                }
            }
        );

    Task FuzzAsync(Func<MemberProcess, Random, Task> attack) =>
        FuzzHarness.RunOnSingleMemberAsync(attack, null, output, Cancellation);

    static async Task SendArbitraryRequestsAsync(MemberProcess member, Random random, string? token)
    {
        var messages = new RandomMessages(random);
        var methods = Methods.Where(method => !Disruptive.Contains(method.Name)).ToArray();
        using var http = Client(member);
        if (token is not null)
            http.DefaultRequestHeaders.Add("token", token);
        for (var n = 0; n < Cases; n++)
        {
            var method = methods[random.Next(methods.Length)];
            var message = messages.Create(method.InputType).ToByteArray();
            var body = Prefixed(random.Next(2) == 0 ? message : messages.Damage(message));
            // As in etcd, a watch stays open after its last request, so an invalid message is appended to close it.
            await CallAsync(http, method, method.IsClientStreaming ? [.. body, .. InvalidPrefix] : body);
        }
    }

    static HttpClient Client(MemberProcess member) =>
        new() { BaseAddress = new(member.ClientUrl), Timeout = TimeSpan.FromSeconds(20) };

    /// <returns>The gRPC status code. A stream that the server resets counts as INTERNAL (13).</returns>
    static async Task<int> CallAsync(HttpClient http, MethodDescriptor method, byte[] body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/{method.Service.FullName}/{method.Name}")
        {
            Content = new ByteArrayContent(body),
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TE.Add(new("trailers"));
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        if (Blocking.Contains(method.Name))
            waiting.CancelAfter(TimeSpan.FromMilliseconds(100));
        try
        {
            using var response = await http.SendAsync(request, waiting.Token);
            var status =
                (
                    response.TrailingHeaders.TryGetValues("grpc-status", out var values)
                    || response.Headers.TryGetValues("grpc-status", out values)
                )
                    ? values.Single()
                    : "none";
            Assert.True(
                int.TryParse(status, out var code) && code is >= 0 and <= 16,
                $"{method.FullName} responded to {Convert.ToHexString(body.AsSpan(0, Math.Min(body.Length, 200)))} with"
                    + $" status {status}"
            );
            return code;
        }
        catch (HttpRequestException exception)
            when (exception.HttpRequestError is HttpRequestError.HttpProtocolError or HttpRequestError.Unknown)
        {
            return 13;
        }
        catch (OperationCanceledException)
            when (waiting.IsCancellationRequested && !Cancellation.IsCancellationRequested)
        {
            return 1;
        }
        catch (TaskCanceledException exception) when (!Cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"{method.FullName} did not respond to {Convert.ToHexString(body)}", exception);
        }
    }

    /// <summary>
    /// Waits for the server to close the connection. The server allows ten seconds for protocol detection and five
    /// seconds for a peer handshake.
    /// </summary>
    static Task WaitForCloseAsync(RawConnection connection) =>
        connection.ReadToEndAsync(Cancellation).WaitAsync(TimeSpan.FromSeconds(40), Cancellation);

    static MethodDescriptor KvMethod(string name) =>
        Methods.Single(method => method.Name == name && method.Service.Name == "KV");

    static byte[] Prefixed(byte[] message, int? announced = null)
    {
        var body = new byte[5 + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), announced ?? message.Length);
        message.CopyTo(body, 5);
        return body;
    }

    static byte[] RandomBytes(Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }

    /// <summary>Encodes a length-delimited protobuf field.</summary>
    static byte[] Field(int number, byte[] content)
    {
        using var buffer = new MemoryStream();
        var output = new CodedOutputStream(buffer);
        output.WriteTag(number, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(ByteString.CopyFrom(content));
        output.Flush();
        return buffer.ToArray();
    }
}
