using Google.Protobuf;
using Grpc.Core;
using Store.Kubernetes.Objects;
using Store.Protocol.History;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests values that fit in a request but decode to a hundred times their size.</summary>
[Tier2]
public sealed class LargeObjectTests : KubernetesStoreTestBase
{
    const string TooLarge = "too large to show as YAML";

    static ByteString Pod(int containers) =>
        Object("v1", "Pod", (1, ShopMetadata("large")), (2, Repeated(Message((2, Message((1, "")))), containers)));

    [Fact]
    public async Task An_object_that_is_too_large_is_reported_and_does_not_hide_other_keys()
    {
        const string Large = "/registry/things/shop/large";
        await PutAsync("things/shop/large", Pod(390_000));
        var revision = await PutAsync("things/shop/small", Object("v1", "ConfigMap", (1, ShopMetadata("small"))));
        var request = new ContentRequest
        {
            Key = ByteString.CopyFromUtf8(RegistryPrefix),
            RangeEnd = ByteString.CopyFrom(0),
            Yaml = true,
        };
        using var content = new HistoryService.HistoryServiceClient(Channel).Content(request, cancellationToken: Token);
        var responses = await content.ResponseStream.ReadAllAsync(Token).ToListAsync(Token);
        var values = responses.SelectMany(response => response.Kvs).Select(pair => pair.Value.ToStringUtf8()).ToList();
        Assert.StartsWith("# This value of", values[0], StringComparison.Ordinal);
        Assert.Contains("name: small", values[1], StringComparison.Ordinal);

        var (code, _, error) = await TryAsync("show", Large, $"--at={revision}");
        Assert.Equal(1, code);
        Assert.Matches($"^store show: {Large} .*{TooLarge}.*-o raw", Assert.Single(error.TrimEnd().Split('\n')));
    }

    [Fact]
    public void Converting_a_value_stays_within_its_memory_reservation()
    {
        static ByteString Json(string value, int depth = 0) =>
            ByteString.CopyFromUtf8(
                $$"""{"apiVersion":"v1","kind":"A","a":{{new string('[', depth)}}{{value}}{{new string(']', depth)}}}"""
            );
        static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
        ByteString[] values =
        [
            Pod(390_000),
            Json(Repeat("{},", 500_000) + "0", depth: 1),
            Json(Repeat("""{"a":{}},""", 49_000) + "0", depth: 60),
            Json(Repeat("""{"a":{}},""", 49_000) + $"\"{Repeat("\x7f", 500_000)}\"", depth: 1),
            Json($"\"{Repeat("a\\n", 500_000)}\"", depth: 60),
            Json($"\"{Repeat("\x7f", 1_500_000)}\""),
        ];
        foreach (var value in values)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var yaml = YamlValue.Render(value);
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Contains(TooLarge, yaml, StringComparison.Ordinal);
            Assert.InRange(allocated, 0, YamlValue.MemoryBytes(value.Length));
        }
    }

    [Fact]
    public void Bidirectional_overrides_are_escaped()
    {
        var value = ByteString.CopyFromUtf8("""{"apiVersion":"v1","kind":"A","a":"x\u202ey\nz"}""");
        Assert.EndsWith("a: \"x\\u202Ey\\nz\"\n", YamlValue.Render(value), StringComparison.Ordinal);
    }

    static ByteString Repeated(ByteString field, int count) =>
        ByteString.CopyFrom([.. Enumerable.Repeat(field, count).SelectMany(bytes => bytes)]);
}
