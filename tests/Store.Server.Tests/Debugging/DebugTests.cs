using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.SlowLog;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the diagnostics that a running member provides.</summary>
[Tier2]
public sealed class DebugTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_slow_request_is_logged_with_its_key_sizes_and_steps()
    {
        await using var store = await MemberProcess.StartSingleAsync(
            "--warning-unary-request-duration=1ns",
            "--warning-apply-duration=1ns"
        );
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var kv = new KV.KVClient(channel);
        var key = ByteString.CopyFromUtf8("/config/a");
        await kv.PutAsync(new() { Key = key, Value = ByteString.CopyFromUtf8("secret") }, cancellationToken: Token);
        await kv.RangeAsync(new() { Key = key }, cancellationToken: Token);
        Assert.Equal(0, await store.StopAsync());

        var put = Line("request stats", "KV/Put");
        Assert.Equal("key:\"/config/a\"", put.GetProperty("request content").GetString());
        Assert.Equal(19, put.GetProperty("request size").GetInt64());
        Assert.Equal(
            [RequestSteps.WaitingForLeader, RequestSteps.WaitingForDisk, RequestSteps.Applying, RequestSteps.Sending],
            Steps(put).Where(step => step is not (RequestSteps.WaitingForMembers or RequestSteps.WaitingForRequests))
        );
        Assert.Equal(
            [RequestSteps.WaitingForLeader, RequestSteps.Reading, RequestSteps.Sending],
            Steps(Line("request stats", "KV/Range"))
        );
        Assert.Contains("\"prefix\":\"read-only range \"", store.Log(), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", store.Log(), StringComparison.Ordinal);

        JsonElement Line(string message, string method) =>
            store
                .Log()
                .Split('\n')
                .Where(line =>
                    line.Contains(message, StringComparison.Ordinal) && line.Contains(method, StringComparison.Ordinal)
                )
                .Select(line => JsonElement.Parse(line))
                .First();

        static IEnumerable<string> Steps(JsonElement line) =>
            line.GetProperty("steps")
                .EnumerateArray()
                .Select(step => step.GetString()!)
                .Select(step => step[..step.LastIndexOf(' ')])
                // Ignore these steps, because they can take long enough to be logged when the machine is busy.
                .Where(step => step is not (RequestSteps.Receiving or RequestSteps.Working or RequestSteps.Paused));
    }

    [Fact]
    public async Task The_debug_command_shows_in_flight_requests_threads_and_variables()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        // The first client holds the lock, and the second one waits for it.
        var locks = new Protocol.V3lockpb.Lock.LockClient(channel);
        var lease = await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 60 }, cancellationToken: Token);
        var name = ByteString.CopyFromUtf8("l");
        await locks.LockAsync(new() { Name = name, Lease = lease.ID }, cancellationToken: Token);
        var other = await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 60 }, cancellationToken: Token);
        using var waiting = locks.LockAsync(new() { Name = name, Lease = other.ID }, cancellationToken: Token);
        var requests = "";
        while (!requests.Contains("/v3lockpb.Lock/Lock", StringComparison.Ordinal))
            requests = await DebugAsync(store, "requests");
        // The output line has an additional suffix while the lock's key is still being written to the WAL.
        Assert.Matches(@"In-flight requests: 1\b", requests);
        Assert.Contains("address 127.0.0.1", requests, StringComparison.Ordinal);

        Assert.Contains("log writer", await DebugAsync(store, "threads"), StringComparison.Ordinal);
        Assert.Contains("\"raft.status\"", await DebugAsync(store, "vars"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_debug_command_reports_that_no_member_is_running()
    {
        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            ["debug", "requests", "--data-dir=/nowhere"],
            null,
            Token
        );
        Assert.Equal(1, code);
        Assert.StartsWith("store debug: no member is running on /nowhere", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Debug_pages_are_served_on_the_client_port_only_with_enable_pprof()
    {
        string[] pages = ["/debug/pprof/", "/debug/pprof/goroutine?debug=1", "/debug/requests"];
        using var http = new HttpClient();
        foreach (var isOn in new[] { false, true })
        {
            await using var store = await MemberProcess.StartSingleAsync($"--enable-pprof={(isOn ? "true" : "false")}");
            foreach (var path in pages.Append("/debug/vars"))
            {
                using var response = await http.GetAsync(store.ClientUrl + path, Token);
                var isServed = response.StatusCode == HttpStatusCode.OK;
                Assert.Equal((path, isOn, isOn || path == "/debug/vars"), (path, isOn, isServed));
            }
        }
    }

    /// <summary>
    /// If the response has a Content-Length header, a Go client still receives the body when it cancels its context
    /// after reading the headers.
    /// </summary>
    [Fact]
    public async Task Plain_HTTP_responses_have_a_Content_Length_header()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        foreach (var path in "/health /livez /readyz?verbose /version /metrics /debug/vars /nothing".Split(' '))
        {
            using var client = new TcpClient();
            await client.ConnectAsync("127.0.0.1", store.ClientPort, Token);
            await client
                .GetStream()
                .WriteAsync(
                    Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"),
                    Token
                );
            using var reader = new StreamReader(client.GetStream());
            var response = await reader.ReadToEndAsync(Token);
            Assert.True(response.Contains("\r\nContent-Length: ", StringComparison.Ordinal), path + response);
            Assert.DoesNotContain("chunked", response, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_member_notifies_systemd_when_it_is_ready()
    {
        var path = Path.Combine(Path.GetTempPath(), $"notify-{Guid.NewGuid():N}");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(path));
        await using var store = await MemberProcess.StartSingleWithAsync([("NOTIFY_SOCKET", path)]);
        var buffer = new byte[100];
        var length = await manager.ReceiveAsync(buffer, Token);
        Assert.Equal("READY=1", Encoding.ASCII.GetString(buffer, 0, length));
        File.Delete(path);
    }

    static async Task<string> DebugAsync(MemberProcess store, params string[] arguments)
    {
        var (code, output, error) = await Commands.RunAsync(
            Binaries.Store,
            ["debug", .. arguments, $"--data-dir={store.DataDirectory}"],
            null,
            Token
        );
        Assert.Equal((0, ""), (code, error));
        return output;
    }
}
