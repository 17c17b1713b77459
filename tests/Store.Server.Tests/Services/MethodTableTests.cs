using System.Collections;
using System.Reflection;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Calls every method in the method table on every kind of listener that serves it.</summary>
[Tier2]
public sealed class MethodTableTests : IDisposable
{
    const string Anonymous = "etcdserver: user name is empty";

    readonly string directory = Directory.CreateTempSubdirectory("methods-").FullName;
    readonly HttpClient http = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static IEnumerable<RpcMethod> Rows => MethodRows.Table.Methods;

    [Fact]
    public void Every_RPC_in_the_proto_files_is_in_the_method_table()
    {
        var declared = typeof(RpcReflection)
            .Assembly.GetTypes()
            .Select(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .Where(property => property?.PropertyType == typeof(FileDescriptor))
            .Select(property => (FileDescriptor)property!.GetValue(null)!)
            .Append(Grpc.Reflection.V1.ReflectionReflection.Descriptor)
            .Append(Grpc.Reflection.V1Alpha.ReflectionReflection.Descriptor)
            .SelectMany(file => file.Services)
            .SelectMany(service => service.Methods);
        Assert.Equal(
            declared.Select(method => method.FullName).Order(),
            Rows.Select(row => row.Descriptor.FullName).Order()
        );
    }

    /// <summary>
    /// Making a method public or exempting it from auditing is a security decision, so it must also be recorded in this
    /// test.
    /// </summary>
    [Fact]
    public void Only_the_expected_methods_are_public_or_exempt_from_auditing()
    {
        string[] health = ["Health/Check", "Health/Watch"];
        Assert.Equal(health, Names(row => row.Audit == AuditPolicy.None));
        Assert.Equal(
            ["Auth/AuthStatus", "Auth/Authenticate", .. health, "ServerReflection/ServerReflectionInfo"],
            Names(row => row.Access == AccessRule.Public)
        );

        static IEnumerable<string> Names(Func<RpcMethod, bool> filter) =>
            Rows.Where(filter)
                .Select(row => $"{row.Descriptor.Service.Name}/{row.Descriptor.Name}")
                .Distinct()
                .Order(StringComparer.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_method_that_is_not_public_is_denied_without_credentials(bool separateHttpPort)
    {
        var (flags, httpUrl) = ListenerFlags(separateHttpPort);
        await using var store = await AuthEnabledStore.StartAsync(flags);
        var wrong = new List<string>();
        foreach (var row in Rows)
        {
            var request = Sample(row.Descriptor.InputType);
            // As in etcd, the empty name is rejected with another error. An existing user is what must stay hidden.
            if (request is Protocol.Etcdserverpb.AuthUserGetRequest lookup)
                lookup.Name = "root";
            Check(row, row.Path, await CallAsync(store.Channel, row, request, Token));
            foreach (var route in row.Routes)
                Check(row, route, await PostAsync(httpUrl ?? store.Process.ClientUrl, route, request, Token));
        }
        Assert.Empty(wrong);

        void Check(RpcMethod row, string path, string outcome)
        {
            var denial = row.Access.AuthenticateLink is null ? Anonymous : "permission denied";
            if (outcome.Contains(denial, StringComparison.Ordinal) == (row.Access == AccessRule.Public))
                wrong.Add($"{path}: {outcome}");
        }
    }

    /// <summary>
    /// Authentication is disabled in this test, because audit events for denied calls are rate limited.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_method_that_is_not_exempt_is_audited(bool separateHttpPort)
    {
        var (flags, httpUrl) = ListenerFlags(separateHttpPort);
        var path = Path.Combine(directory, "audit.log");
        await using var store = await MemberProcess.StartSingleAsync([
            .. flags,
            "--bcrypt-cost=4",
            $"--audit-log-path={path}",
        ]);
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var expected = new List<string>();
        // Some calls block, such as a second Lock. They are audited when they are canceled.
        using var blocked = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        var calls = new List<Task>();
        foreach (var row in Rows)
        {
            var empty = row.Parser.ParseFrom(ByteString.Empty);
            calls.Add(CallAsync(channel, row, empty, blocked.Token));
            calls.AddRange(
                row.Routes.Select(route => PostAsync(httpUrl ?? store.ClientUrl, route, empty, blocked.Token))
            );
            if (row.Audit != AuditPolicy.None)
                expected.AddRange(row.Routes.Select(_ => $"gateway {row.Path}").Append($"HTTP/2 {row.Path}"));
        }
        await Task.WhenAll(calls)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await store.StopAsync();

        var audited = (await File.ReadAllLinesAsync(path, Token))
            .Select(line => JsonElement.Parse(line))
            .Where(line => line.GetProperty("stage").GetString() == "ResponseComplete")
            .Select(line => $"{line.GetProperty("via")} {line.GetProperty("method")}");
        // The test harness makes additional calls, so the counts are lower bounds.
        Assert.Empty(
            expected.CountBy(call => call).Where(call => audited.Count(line => line == call.Key) < call.Value)
        );
        Assert.DoesNotContain(audited, line => line.Contains("grpc.health", StringComparison.Ordinal));
    }

    public void Dispose()
    {
        http.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    static (string[] Flags, string? HttpUrl) ListenerFlags(bool separateHttpPort)
    {
        var url = separateHttpPort ? $"http://127.0.0.1:{Ports.Allocate()}" : null;
        return (url is null ? [] : [$"--listen-client-http-urls={url}"], url);
    }

    /// <summary>Creates a request that passes validation, which runs before authentication.</summary>
    static IMessage Sample(MessageDescriptor type)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            if (field is { Name: "key", FieldType: FieldType.Bytes })
                field.Accessor.SetValue(message, AuthEnabledStore.Text("k"));
            else if (field is { Name: "leader" or "create_request" or "request_put", FieldType: FieldType.Message })
                field.Accessor.SetValue(message, Sample(field.MessageType));
            else if (field.Name is "success" or "peerURLs")
                ((IList)field.Accessor.GetValue(message)).Add(
                    field.Name == "success" ? Sample(field.MessageType) : "http://127.0.0.1:1"
                );
        }
        if (message is Protocol.Tenants.TenantRestoreRequest restore)
            restore.To = new() { Revision = 1 };
        return message;
    }

    /// <summary>Returns the error message of the call, or its first response if it succeeds.</summary>
    static async Task<string> CallAsync(GrpcChannel channel, RpcMethod row, IMessage request, CancellationToken token)
    {
        var bytes = Marshallers.Create(message => message, message => message);
        var method = new Method<byte[], byte[]>(
            MethodType.DuplexStreaming,
            row.Descriptor.Service.FullName,
            row.Descriptor.Name,
            bytes,
            bytes
        );
        using var call = channel
            .CreateCallInvoker()
            .AsyncDuplexStreamingCall(method, null, new(cancellationToken: token));
        try
        {
            await call.RequestStream.WriteAsync(request.ToByteArray(), token);
            await call.RequestStream.CompleteAsync();
        }
        catch (RpcException)
        {
            // The call has already completed. Its status is read below.
        }
        try
        {
            return await call.ResponseStream.MoveNext(token)
                ? $"{row.Descriptor.OutputType.Parser.ParseFrom(call.ResponseStream.Current)}"
                : "";
        }
        catch (RpcException exception)
        {
            return exception.Status.Detail;
        }
    }

    /// <summary>Returns the first line of the response.</summary>
    async Task<string> PostAsync(string url, string route, IMessage request, CancellationToken token)
    {
        using var message = new HttpRequestMessage(HttpMethod.Post, $"{url}/v3/{route}");
        message.Content = new StringContent(JsonFormatter.Default.Format(request));
        using var response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, token);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(token));
        return await body.ReadLineAsync(token) ?? "";
    }
}
