using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// The base class for tests that need a store with Kubernetes objects in the API server's binary format.
/// </summary>
public abstract class KubernetesStoreTestBase : IAsyncLifetime
{
    protected const string RegistryPrefix = "/registry/";

    MemberProcess store = null!;
    protected Grpc.Net.Client.GrpcChannel Channel { get; private set; } = null!;

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        store = await MemberProcess.StartSingleAsync();
        Channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.ClientUrl);
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Channel.Dispose();
        return store.DisposeAsync();
    }

    internal static ByteString ShopMetadata(string name) => Message((1, name), (3, "shop"), (5, "1234"));

    /// <summary>Writes a value under /registry/.</summary>
    /// <returns>The revision of the write.</returns>
    protected async Task<long> PutAsync(string key, ByteString value)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(RegistryPrefix + key), Value = value };
        return (await new KV.KVClient(Channel).PutAsync(request, cancellationToken: Token)).Header.Revision;
    }

    protected async Task<long> DeleteAllAsync()
    {
        var all = new DeleteRangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        return (await new KV.KVClient(Channel).DeleteRangeAsync(all, cancellationToken: Token)).Header.Revision;
    }

    protected async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await TryAsync(arguments);
        Assert.Equal((0, ""), (code, error));
        return output;
    }

    protected async Task<(int Code, string Output, string Error)> TryAsync(params string[] arguments)
    {
        var (code, output, error) = await Commands.RunAsync(
            Binaries.Store,
            [.. arguments, "--endpoints=" + store.ClientUrl],
            "",
            Token
        );
        return (code, output, error);
    }

    internal static ByteString Metadata(string name) =>
        Message((1, name), (3, "default"), (5, "1234"), (8, Message((1, 1_795_811_640L))), (11, Entry("app", "true")));

    internal static ByteString Object(string version, string kind, params (int, object)[] fields) =>
        ByteString.CopyFrom([
            .. "k8s\0"u8,
            .. Message((1, Message((1, version), (2, kind))), (2, Message(fields))).Span,
        ]);

    internal static ByteString Entry(string key, object value) => Message((1, key), (2, value));

    /// <summary>Encodes the numbered fields as a protobuf message.</summary>
    internal static ByteString Message(params (int Number, object Value)[] fields)
    {
        using var buffer = new MemoryStream();
        using (var output = new CodedOutputStream(buffer, leaveOpen: true))
            foreach (var (number, value) in fields)
                if (value is long integer)
                {
                    output.WriteTag(number, WireFormat.WireType.Varint);
                    output.WriteInt64(integer);
                }
                else
                {
                    output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                    output.WriteBytes(value as ByteString ?? ByteString.CopyFromUtf8((string)value));
                }
        return ByteString.CopyFrom(buffer.ToArray());
    }
}
