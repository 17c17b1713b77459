using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Verifies that a member's memory use stays bounded while it serves many large range requests concurrently.
/// </summary>
[Soak(Shard.Memory)]
public sealed class RangeMemoryTests(ITestOutputHelper output)
{
    const long Mebibyte = 1 << 20;
    const int Readers = 20;
    const int ValueBytes = 10_000;
    const int NormalStoreMebibytes = 48;

    /// <summary>A third of the size of all responses. The soak's larger store must not need more.</summary>
    const long MaxGrowth = Readers * NormalStoreMebibytes * Mebibyte / 3;

    const string Json = "JSON";

    static readonly string[] Methods = ["Range", "RangeStream", Json];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static long StoreBytes => Selection.Size(normal: NormalStoreMebibytes, soak: 512) * Mebibyte;

    [Fact]
    public async Task Twenty_concurrent_full_range_reads_use_bounded_memory()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            Token,
            null,
            "--memory-budget=2GiB"
        );
        var member = cluster[0];
        await FillAsync(member);
        var request = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        // Warm up first, so that the measurement excludes the memory that is allocated once for code and pools.
        foreach (var method in Methods)
            await ReadAsync(member, method, request);
        foreach (var method in Methods)
        {
            var before = member.ResidentBytes();
            var reading = Task.WhenAll(
                Enumerable.Range(0, Readers).Select(_ => Task.Run(() => ReadAsync(member, method, request)))
            );
            var peakGrowth = 0L;
            while (!reading.IsCompleted)
            {
                peakGrowth = Math.Max(peakGrowth, member.ResidentBytes() - before);
                await Task.WhenAny(reading, Task.Delay(20, Token));
            }
            // Base64 encodes three bytes as four.
            var expected = method == Json ? StoreBytes * 4 / 3 : StoreBytes;
            Assert.All(await reading, bytes => Assert.InRange(bytes, expected, expected * 11 / 10));
            output.WriteLine(
                $"{Readers} x {method} of {StoreBytes / Mebibyte} MiB: resident memory grew by {peakGrowth / Mebibyte}"
                    + $" MiB from {before / Mebibyte} MiB"
            );
            Assert.True(peakGrowth < MaxGrowth, $"{Readers} x {method} used {peakGrowth / Mebibyte} MiB.");
        }
    }

    static async Task FillAsync(MemberProcess member)
    {
        const int Batch = 100;
        var kv = new KV.KVClient(member.Channel);
        var random = new Random(1);
        var value = new byte[ValueBytes];
        for (var key = 0; key < StoreBytes / ValueBytes; key += Batch)
        {
            var txn = new TxnRequest();
            for (var i = key; i < key + Batch; i++)
            {
                random.NextBytes(value);
                txn.Success.Add(
                    new RequestOp
                    {
                        RequestPut = new()
                        {
                            Key = ByteString.CopyFromUtf8($"key-{i:d8}"),
                            Value = ByteString.CopyFrom(value),
                        },
                    }
                );
            }
            await kv.TxnAsync(txn, cancellationToken: Token);
        }
    }

    /// <summary>
    /// Returns the size of the response in bytes. The data is discarded as it arrives, so that the test does not have
    /// to buffer it.
    /// </summary>
    static async Task<long> ReadAsync(MemberProcess member, string method, RangeRequest request)
    {
        if (method == Json)
            return await ReadJsonAsync(member);
        var body = new byte[5 + request.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), request.CalculateSize());
        request.WriteTo(body.AsSpan(5));
        using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(30) };
        using var call = new HttpRequestMessage(HttpMethod.Post, $"{member.ClientUrl}/etcdserverpb.KV/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body)
            {
                Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") },
            },
            Headers = { TE = { new TransferCodingWithQualityHeaderValue("trailers") } },
        };
        using var response = await http.SendAsync(call, HttpCompletionOption.ResponseHeadersRead, Token);
        var bytes = await CountAsync(response);
        Assert.Equal("0", Assert.Single(response.TrailingHeaders.GetValues("grpc-status")));
        return bytes;
    }

    static async Task<long> ReadJsonAsync(MemberProcess member)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(30) };
        using var call = new HttpRequestMessage(HttpMethod.Post, $"{member.ClientUrl}/v3/kv/range")
        {
            Content = new StringContent("""{"key":"AA==","range_end":"AA=="}"""),
        };
        using var response = await http.SendAsync(call, HttpCompletionOption.ResponseHeadersRead, Token);
        return await CountAsync(response);
    }

    static async Task<long> CountAsync(HttpResponseMessage response)
    {
        await using var stream = await response.Content.ReadAsStreamAsync(Token);
        var (buffer, bytes) = (new byte[256 * 1024], 0L);
        while (await stream.ReadAsync(buffer, Token) is > 0 and var count)
            bytes += count;
        return bytes;
    }
}
