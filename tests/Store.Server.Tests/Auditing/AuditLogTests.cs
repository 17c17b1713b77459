using System.Text;
using System.Text.Json;
using Grpc.Core;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Audit;
using Store.Telemetry.Logging;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

[Tier2]
public sealed class AuditLogTests : IDisposable
{
    const string Secret = "confidential-value";

    readonly string directory = Directory.CreateTempSubdirectory("audit-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string LogPath => Path.Combine(directory, "audit.log");

    [Theory]
    [InlineData("Metadata")]
    [InlineData("Request")]
    public async Task The_audit_log_records_every_request_with_its_result_and_without_values(string level)
    {
        var metrics = $"http://127.0.0.1:{Ports.Allocate()}";
        await using var store = await AuthEnabledStore.StartAsync(
            $"--audit-log-path={LogPath}",
            $"--audit-log-level={level}",
            $"--listen-metrics-urls={metrics}"
        );
        await SendSampleRequestsAsync(store, metrics);
        await store.Process.StopAsync();

        var text = await File.ReadAllTextAsync(LogPath, Token);
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToBase64String(Encoding.UTF8.GetBytes(Secret)), text, StringComparison.Ordinal);
        foreach (var name in new[] { "root", "alice" })
            Assert.DoesNotContain(PasswordOf(name), text, StringComparison.Ordinal);
        var lines = Lines(text);
        Assert.All(lines, line =>
        {
            Assert.StartsWith("127.0.0.1:", line.GetProperty("from").GetString(), StringComparison.Ordinal);
            Assert.Equal(level, line.GetProperty("level").GetString());
        });

        void AssertLogged(string user, string method, string code, string? key = null, string? via = null) =>
            Assert.Contains(lines, line =>
                line.GetProperty("user").GetString() == user
                && line.GetProperty("method").GetString() == method
                && line.GetProperty("code").GetString() == code
                && (via is null || line.GetProperty("via").GetString() == via)
                && (
                    key is null
                    || line.GetProperty("keys").EnumerateArray().Any(each => each.GetProperty("key").GetString() == key)
                )
            );

        AssertLogged("alice", "/etcdserverpb.KV/Put", "OK", "a");
        AssertLogged("alice", "/etcdserverpb.KV/Txn", "OK", "b");
        AssertLogged("alice", "/etcdserverpb.KV/Range", "PermissionDenied", "x");
        AssertLogged("", "/etcdserverpb.KV/Range", "InvalidArgument", "a");
        AssertLogged("", "/etcdserverpb.Auth/Authenticate", "InvalidArgument");
        AssertLogged("alice", "/etcdserverpb.KV/Put", "OK", "a", "gateway");
        AssertLogged("alice", "/etcdserverpb.Watch/Watch", "PermissionDenied", "x");
        AssertLogged("alice", "/etcdserverpb.Maintenance/Snapshot", "PermissionDenied");
        AssertLogged("", "/etcdserverpb.KV/Range", "Unimplemented");
        AssertLogged("", "/v3/kv/range", "HTTP 404");
        Assert.Contains(lines, line => line.TryGetProperty("name", out var name) && name.GetString() == "mallory");
        Assert.Equal(level == "Request", lines.Exists(line => line.TryGetProperty("request", out _)));
        Assert.DoesNotContain("/health", text, StringComparison.Ordinal);
    }

    static AuditSubject SubjectOf(Google.Protobuf.IMessage request) =>
        MethodRows.Table.Methods.Single(row => row.Descriptor.InputType == request.Descriptor).AuditSubjectOf(request)!;

    static List<JsonElement> Lines(string text) =>
        [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];

    /// <summary>
    /// A forged content type header could disguise the call as a plain HTTP request. Plain HTTP requests are logged
    /// only when they fail.
    /// </summary>
    [Fact]
    public async Task The_start_and_end_of_a_stream_are_logged_regardless_of_the_request_headers()
    {
        await using var store = await AuthEnabledStore.StartAsync($"--audit-log-path={LogPath}");
        using var http = new HttpClient();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", store.Root.GetValue("token"));
        http.DefaultRequestHeaders.Add("Grpc-Metadata-Content-Type", "Application/grpc");
        using var body = new StringContent("{}");
        using var snapshot = await http.PostAsync(store.Process.ClientUrl + "/v3/maintenance/snapshot", body, Token);
        Assert.True(snapshot.IsSuccessStatusCode);
        await store.Process.StopAsync();

        Assert.Equal(
            ["ResponseStarted root gateway", "ResponseComplete root gateway"],
            Lines(await File.ReadAllTextAsync(LogPath, Token))
                .Where(line => line.GetProperty("method").GetString() == "/etcdserverpb.Maintenance/Snapshot")
                .Select(line => $"{line.GetProperty("stage")} {line.GetProperty("user")} {line.GetProperty("via")}")
        );
    }

    /// <summary>The audit log omits the body of a long request, so the key cannot be found there either.</summary>
    [Fact]
    public void Decoy_keys_do_not_hide_a_written_key_from_the_audit_log()
    {
        static string Decoy(int number) => $"{number}".PadRight(1_000, 'x');
        static RequestOp Put(string key) => new() { RequestPut = new() { Key = Text(key) } };
        var txn = new TxnRequest
        {
            Compare = { Enumerable.Range(0, 128).Select(i => new Compare { Key = Text(Decoy(i)) }) },
            Success = { Enumerable.Range(0, 127).Select(i => Put(Decoy(i))), Put("secret") },
            Failure = { Enumerable.Range(0, 128).Select(i => Put(Decoy(i))) },
        };
        using var line = new MemoryStream();
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            AuditedRequest.Write(json, SubjectOf(txn), AuditLevel.Request, AuditLineLimits.Authorized);
            json.WriteEndObject();
        }

        var entry = Assert.Single(Lines(Encoding.UTF8.GetString(line.ToArray())));
        Assert.Contains(entry.GetProperty("keys").EnumerateArray(), key =>
            key.GetProperty("access").GetString() == "write" && key.GetProperty("key").GetString() == "secret"
        );
        Assert.InRange(line.Length, 1, 80_000);
    }

    /// <summary>A revert request contains no key, so the audit event records the revision instead.</summary>
    [Theory]
    [InlineData(false, """{"revision":7}""")]
    [InlineData(true, """{"revision":7,"dryRun":true}""")]
    public void A_revert_is_logged_with_the_revision_that_it_undoes(bool dryRun, string expected)
    {
        using var line = new MemoryStream();
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            var revert = new Protocol.History.RevertRequest { Revision = 7, DryRun = dryRun };
            AuditedRequest.Write(json, SubjectOf(revert), AuditLevel.Metadata, AuditLineLimits.Authorized);
            json.WriteEndObject();
        }
        Assert.Equal(expected, Encoding.UTF8.GetString(line.ToArray()));
    }

    static async Task SendSampleRequestsAsync(AuthEnabledStore store, string metrics)
    {
        var put = new PutRequest { Key = Text("a"), Value = Text(Secret) };
        await store.Keys.PutAsync(put, store.Alice, cancellationToken: Token);
        var txn = new TxnRequest
        {
            Compare =
            {
                new Compare
                {
                    Key = Text("a"),
                    Target = Compare.Types.CompareTarget.Value,
                    Value = Text(Secret),
                },
            },
            Failure =
            {
                new RequestOp
                {
                    RequestTxn = new() { Success = { new RequestOp { RequestPut = new(put) { Key = Text("b") } } } },
                },
            },
        };
        await store.Keys.TxnAsync(txn, store.Alice, cancellationToken: Token);
        await AssertDeniedAsync(() => store.GetAsync("x", store.Alice));
        await AssertUserNameEmptyAsync(() => store.GetAsync("a", []));
        await Assert.ThrowsAsync<RpcException>(() => store.AuthenticateAsync("mallory", Secret));
        using var watch = new Watch.WatchClient(store.Channel).Watch(store.Alice, cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text("x") } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        using var snapshot = store.Maintenance.Snapshot(new(), store.Alice, cancellationToken: Token);
        await AssertDeniedAsync(() => snapshot.ResponseStream.MoveNext(Token));

        using var http = new HttpClient();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", store.Alice.GetValue("token"));
        var body = $$"""{"key":"YQ==","value":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(Secret))}}"}""";
        using var response = await http.PostAsync(
            store.Process.ClientUrl + "/v3/kv/put",
            new StringContent(body),
            Token
        );
        Assert.True(response.IsSuccessStatusCode);
        await http.GetStringAsync(metrics + "/health", Token);
        using var elsewhere = await http.PostAsync(metrics + "/v3/kv/range", new StringContent(body), Token);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(metrics);
        await Assert.ThrowsAsync<RpcException>(async () =>
            await new KV.KVClient(channel).RangeAsync(new() { Key = Text("a") }, cancellationToken: Token)
        );
    }

    [Fact]
    public async Task A_blocked_output_drops_lines_without_delaying_callers_and_reports_the_dropped_count()
    {
        using var output = new BlockingOutput();
        var line = Encoding.UTF8.GetBytes(new string('x', (1 << 20) - 1) + "\n");
        using (var log = new AuditLog(AuditLevel.Metadata, output, TimeProvider.System, MemoryBudget.Default))
        {
            log.Add("first\n"u8);
            await output.Blocked.Task.WaitAsync(Token);
            for (var i = 0; i < 20; i++)
                log.Add(line);
            output.Unblock.Set();
            await Wait.UntilAsync(() => output.Lines >= 17);
            log.Add("last\n"u8);
        }

        Assert.Contains("\"dropped\":4}\nlast\n", output.Tail, StringComparison.Ordinal);
    }

    sealed class BlockingOutput : LogOutput
    {
        public TaskCompletionSource Blocked { get; } = new();

        public ManualResetEventSlim Unblock { get; } = new();

        public int Lines { get; private set; }

        public string Tail { get; private set; } = "";

        public override void Write(ReadOnlySpan<byte> line)
        {
            Blocked.TrySetResult();
            Unblock.Wait();
            Lines += line.Count((byte)'\n');
            Tail += Encoding.UTF8.GetString(line[^Math.Min(line.Length, 200)..]);
        }

        public override void Dispose() => Unblock.Dispose();
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);
}
