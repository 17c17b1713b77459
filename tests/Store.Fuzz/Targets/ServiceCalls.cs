using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Api.Methods;
using Store.Protocol.Etcdserverpb;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the gRPC services of an embedded member. The first record is the path of a method, and the remaining records
/// are its request messages.
/// </summary>
sealed class ServiceCalls : Parser
{
    /// <summary>The number of calls after which keys and leases are reset to keep the state small.</summary>
    const int CallsPerReset = 200;

    /// <summary>
    /// The methods that are slow by design, connect to other hosts, or would legitimately cause the member to reject
    /// all later calls.
    /// </summary>
    static readonly string[] Excluded = ["MemberAdd", "MemberPromote", "AuthEnable", "Alarm", "Defragment", "Follow"];

    /// <summary>The methods that wait for other clients. Calls to them are canceled after a few milliseconds.</summary>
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
            .Append(Protocol.Tenants.TenantService.Descriptor)
            .Append(Protocol.Replication.ReplicationService.Descriptor)
            .Append(Protocol.Upgrades.UpgradeService.Descriptor)
            .SelectMany(service => service.Methods)
            .Where(method => !Excluded.Contains(method.Name))
            .ToDictionary(method => $"/{method.Service.FullName}/{method.Name}", StringComparer.Ordinal);

    public override long MaxAllocatedBytes(int inputBytes) => EmbeddedMember.MaxAllocatedBytes;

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
        // Mutated requests rarely contain a valid large revision number. Compact infrequently so that low revisions
        // remain readable.
        if (revision > 10_000)
            _ = Call("KV/Compact", new CompactionRequest { Revision = revision }, CompactionResponse.Parser);
        _ = Call("Lease/LeaseGrant", new LeaseGrantRequest { ID = 2, TTL = 600 }, LeaseGrantResponse.Parser);
        _ = Call("KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("a") }, PutResponse.Parser);
    }

    /// <summary>Calls a unary method. Returns an empty response if the call fails.</summary>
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
