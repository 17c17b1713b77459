using Google.Protobuf;
using Grpc.Core;
using Store.History.Kubernetes;
using Store.Protocol.History;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Values that fit into a request, but decode to a hundred times their size.</summary>
public sealed class LargeObjectTests : KubernetesObjects
{
    const string TooLarge = "too large to show as YAML";

    static ByteString Pod(int containers) =>
        Object("v1", "Pod", (1, InShop("large")), (2, Repeated(Message((2, Message((1, "")))), containers)));

    [Fact]
    public async Task An_object_that_is_too_large_is_reported_and_does_not_hide_other_keys()
    {
        const string Large = "/registry/things/shop/large";
        await PutAsync("things/shop/large", Pod(390_000));
        var revision = await PutAsync("things/shop/small", Object("v1", "ConfigMap", (1, InShop("small"))));
        var request = new ContentRequest
        {
            Key = ByteString.CopyFromUtf8(Folder),
            RangeEnd = ByteString.CopyFrom(0),
            Yaml = true,
        };
        using var content = new HistoryService.HistoryServiceClient(Channel).Content(request, cancellationToken: Token);
        var responses = await content.ResponseStream.ReadAllAsync(Token).ToListAsync(Token);
        var values = responses.SelectMany(response => response.Kvs).Select(pair => pair.Value.ToStringUtf8()).ToList();
        Assert.StartsWith("# This value of", values[0], StringComparison.Ordinal);
        Assert.Contains("name: small", values[1], StringComparison.Ordinal);

        var (code, _, error) = await TryAsync("show", Large, $"--at={revision}");
        Assert.Equal((1, $"store show: {Large} is {TooLarge}; -o raw prints the stored value\n"), (code, error));

        await DeleteAllAsync();
        var printed = await RunAsync("restore", Folder + "things/", $"--to={revision}");
        Assert.Contains($"# store restore {Large} --to {revision} --raw", printed, StringComparison.Ordinal);
        Assert.Contains("name: small", printed, StringComparison.Ordinal);
    }

    [Fact]
    public void Converting_a_value_stays_within_the_memory_that_is_reserved_for_it()
    {
        static ByteString Json(string value, int depth = 0) =>
            ByteString.CopyFromUtf8(
                $$"""{"apiVersion":"v1","kind":"A","a":{{new string('[', depth)}}{{value}}{{new string(']', depth)}}}"""
            );
        static string Times(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
        ByteString[] values =
        [
            Pod(390_000),
            Json(Times("{},", 500_000) + "0", depth: 1),
            Json(Times("""{"a":{}},""", 49_000) + "0", depth: 60),
            Json(Times("""{"a":{}},""", 49_000) + $"\"{Times("\x7f", 500_000)}\"", depth: 1),
            Json($"\"{Times("a\\n", 500_000)}\"", depth: 60),
            Json($"\"{Times("\x7f", 1_500_000)}\""),
        ];
        foreach (var value in values)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var yaml = YamlValue.Of(value);
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Contains(TooLarge, yaml, StringComparison.Ordinal);
            Assert.InRange(allocated, 0, YamlValue.MemoryBytes(value.Length));
        }
    }

    [Fact]
    public void Bidirectional_overrides_are_escaped()
    {
        var value = ByteString.CopyFromUtf8("""{"apiVersion":"v1","kind":"A","a":"x\u202ey\nz"}""");
        Assert.EndsWith("a: \"x\\u202Ey\\nz\"\n", YamlValue.Of(value), StringComparison.Ordinal);
    }

    static ByteString Repeated(ByteString field, int count) =>
        ByteString.CopyFrom([.. Enumerable.Repeat(field, count).SelectMany(bytes => bytes)]);
}
