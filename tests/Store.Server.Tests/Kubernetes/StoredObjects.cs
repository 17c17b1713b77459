using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;
using Xunit;

namespace Store.Server.Tests;

/// <summary>A member that the console's test classes share. Each test uses its own prefix or tenant.</summary>
public sealed class ConsoleMember : IAsyncLifetime
{
    public TenantCluster Cluster { get; private set; } = null!;

    public string[] Flags =>
        [$"--endpoints={Cluster.Members[0].ClientUrl}", $"--user=root:{TenantCluster.PasswordOf("root")}"];

    public async ValueTask InitializeAsync() =>
        Cluster = await TenantCluster.StartAsync(1, tls: false, CancellationToken.None);

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    public Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
        Commands.RunAsync(Binaries.Store, [.. arguments, .. Flags], "", TestContext.Current.CancellationToken);
}

/// <summary>Writes objects as an API server with JSON storage does.</summary>
static class StoredObjects
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <param name="fields">Further fields as JSON, without the enclosing braces.</param>
    public static string Json(string apiVersion, string kind, string fields = "\"metadata\":{}") =>
        JsonNode.Parse($$"""{"apiVersion":"{{apiVersion}}","kind":"{{kind}}",{{fields}}}""")!.ToJsonString();

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static ByteString EndOf(string prefix) => KeySpan.OfPrefix(Bytes(prefix)).RangeEnd;

    public static async Task<long> RemoveAsync(this UserClient client, string key, bool isPrefix = false)
    {
        var request = new DeleteRangeRequest { Key = Bytes(key), RangeEnd = isPrefix ? EndOf(key) : ByteString.Empty };
        return (await client.Kv.DeleteRangeAsync(request, cancellationToken: Token)).Header.Revision;
    }

    /// <summary>Writes the keys in transactions of 128.</summary>
    public static async Task PutManyAsync(this UserClient client, IEnumerable<string> keys, string value)
    {
        var puts = keys.Select(key => new RequestOp
        {
            RequestPut = new() { Key = Bytes(key), Value = Bytes(value) },
        });
        await Parallel.ForEachAsync(
            puts.Chunk(128),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (chunk, _) => await client.Kv.TxnAsync(new() { Success = { chunk } }, cancellationToken: Token)
        );
    }

    /// <summary>Merges the messages of a stream.</summary>
    public static async Task<T> MergedAsync<T>(this AsyncServerStreamingCall<T> call)
        where T : IMessage<T>, new()
    {
        var merged = new T();
        using (call)
            await foreach (var message in call.ResponseStream.ReadAllAsync(Token))
                merged.MergeFrom(message);
        return merged;
    }
}
