using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Api.Methods;
using Store.Protocol.Etcdserverpb;

namespace Store.Fuzz;

/// <summary>Records: the path of a gRPC method, then its request messages. A whole member serves the call.</summary>
sealed class ServiceCalls : Parser
{
    /// <summary>After so many calls the keys and leases are reset, so that the state stays small.</summary>
    const int CallsPerReset = 200;

    /// <summary>These would rightly make the member reject all later calls, or are slow by design.</summary>
    static readonly string[] Excluded =
    [
        "MemberAdd",
        "MemberPromote",
        "AuthEnable",
        "Downgrade",
        "Alarm",
        "Defragment",
    ];

    /// <summary>These wait for other clients, so they are canceled after a moment.</summary>
    static readonly string[] Blocking = ["Watch", "Lock", "Campaign", "Observe"];

    static readonly HttpClient Client = new(
        new SocketsHttpHandler
        {
            ConnectCallback = (_, _) => new(new NetworkStream(EmbeddedMember.Connect(isPeer: false), ownsSocket: true)),
        }
    );

    long calls;

    public static Dictionary<string, MethodDescriptor> Methods =>
        field ??= EtcdMethods
            .Services.Append(Protocol.GrpcHealth.Health.Descriptor)
            .Append(Protocol.History.HistoryService.Descriptor)
            .SelectMany(service => service.Methods)
            .Where(method => !Excluded.Contains(method.Name))
            .ToDictionary(method => $"/{method.Service.FullName}/{method.Name}", StringComparer.Ordinal);

    public override long AllocatedBytesMax(int inputBytes) => EmbeddedMember.AllocatedBytesMax;

    public override IEnumerable<byte[]> Seeds() =>
        from method in Methods
        from message in SampleMessages.Of(method.Value.InputType)
        select Records.Join(Utf8(method.Key), message.ToByteArray());

    public static byte[] Framed(byte[] message)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        return frame;
    }

    public override void Run(byte[] input)
    {
        var records = Records.Split(input);
        if (!Methods.TryGetValue(Text(records[0]), out var method))
            return;
        if (calls++ % CallsPerReset == 0)
            Reset();
        using var cancel = new CancellationTokenSource(Blocking.Contains(method.Name) ? 5 : Timeout.Infinite);
        _ = Call(Text(records[0]), [.. records.Skip(1).SelectMany(Framed)], cancel.Token);
        EmbeddedMember.RequireHealthy();
    }

    static void Reset()
    {
        var everything = ByteString.CopyFrom(0);
        var leases = Call("Lease/LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser);
        foreach (var lease in leases.Leases)
            _ = Call("Lease/LeaseRevoke", new LeaseRevokeRequest { ID = lease.ID }, LeaseRevokeResponse.Parser);
        var delete = new DeleteRangeRequest { Key = everything, RangeEnd = everything };
        var revision = Call("KV/DeleteRange", delete, DeleteRangeResponse.Parser).Header?.Revision ?? 0;
        // Mutations rarely hit a large revision number, so the start of the history is kept for a long time.
        if (revision > 10_000)
            _ = Call("KV/Compact", new CompactionRequest { Revision = revision }, CompactionResponse.Parser);
        _ = Call("Lease/LeaseGrant", new LeaseGrantRequest { ID = 2, TTL = 600 }, LeaseGrantResponse.Parser);
        _ = Call("KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("a") }, PutResponse.Parser);
    }

    /// <summary>Returns an empty response if the call fails.</summary>
    public static T Call<T>(string method, IMessage request, MessageParser<T> parser)
        where T : IMessage<T> =>
        parser.ParseFrom([.. Call($"/etcdserverpb.{method}", Framed(request.ToByteArray()), default).Skip(5)]);

    static byte[] Call(string path, byte[] body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://localhost" + path)
        {
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        try
        {
            using var response = Client.SendAsync(request, cancellationToken).GetAwaiter().GetResult();
            return response.Content.ReadAsByteArrayAsync(cancellationToken).GetAwaiter().GetResult();
        }
        catch (Exception exception) when (exception is OperationCanceledException or HttpRequestException)
        {
            return [];
        }
    }
}
