using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.GrpcHealth;
using Xunit;
using ServingStatus = Store.Protocol.GrpcHealth.HealthCheckResponse.Types.ServingStatus;

namespace Store.Server.Tests;

/// <summary>Tests the standard gRPC health and reflection services.</summary>
public class HealthAndReflectionTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_server_and_each_service_report_the_serving_status()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var health = new Health.HealthClient(channel);
        foreach (var service in new[] { "", "etcdserverpb.KV", "v3lockpb.Lock" })
            Assert.Equal(
                ServingStatus.Serving,
                (await health.CheckAsync(new() { Service = service }, cancellationToken: Token)).Status
            );
        var unknown = await Assert.ThrowsAsync<RpcException>(async () =>
            await health.CheckAsync(new() { Service = "no.such.Service" }, cancellationToken: Token)
        );
        Assert.Equal((StatusCode.NotFound, "unknown service"), (unknown.StatusCode, unknown.Status.Detail));
    }

    [Fact]
    [Tier2]
    public async Task A_manually_raised_CORRUPT_alarm_blocks_writes_but_allows_reads()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        await RaiseCorruptAsync(channel);
        var (kv, key) = (new Protocol.Etcdserverpb.KV.KVClient(channel), ByteString.CopyFromUtf8("a"));
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.PutAsync(new() { Key = key }, cancellationToken: Token)
        );
        Assert.Equal(
            (StatusCode.DataLoss, "etcdserver: corrupt cluster"),
            (rejected.StatusCode, rejected.Status.Detail)
        );
        await kv.RangeAsync(new() { Key = key }, cancellationToken: Token);
        await kv.TxnAsync(
            new() { Success = { new Protocol.Etcdserverpb.RequestOp { RequestRange = new() { Key = key } } } },
            cancellationToken: Token
        );
        using var stream = kv.RangeStream(new() { Key = key }, cancellationToken: Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token));
        using var watch = new Health.HealthClient(channel).Watch(new(), cancellationToken: Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        Assert.Equal(ServingStatus.Serving, watch.ResponseStream.Current.Status);
    }

    [Fact]
    [Tier2]
    public async Task A_member_that_is_not_ready_lists_its_checks_in_the_format_of_etcd()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        await RaiseCorruptAsync(channel);
        using var http = new HttpClient();
        using var response = await http.GetAsync(store.ClientUrl + "/readyz", Token);
        Assert.Equal(System.Net.HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Equal(
            "[-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read"
                + " ok\n[+]linearizable_read ok\n[+]non_learner ok\n\n",
            await response.Content.ReadAsStringAsync(Token)
        );
    }

    [Fact]
    [Tier2]
    public async Task Both_versions_of_the_reflection_API_describe_the_services()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        using var v1Alpha = new global::Grpc.Reflection.V1Alpha.ServerReflection.ServerReflectionClient(
            channel
        ).ServerReflectionInfo(cancellationToken: Token);
        await v1Alpha.RequestStream.WriteAsync(new() { ListServices = "" }, Token);
        Assert.True(await v1Alpha.ResponseStream.MoveNext(Token));
        Assert.Contains(
            "etcdserverpb.KV",
            v1Alpha.ResponseStream.Current.ListServicesResponse.Service.Select(s => s.Name)
        );

        using var v1 = new global::Grpc.Reflection.V1.ServerReflection.ServerReflectionClient(
            channel
        ).ServerReflectionInfo(cancellationToken: Token);
        await v1.RequestStream.WriteAsync(new() { FileContainingSymbol = "etcdserverpb.KV" }, Token);
        Assert.True(await v1.ResponseStream.MoveNext(Token));
        Assert.NotEmpty(v1.ResponseStream.Current.FileDescriptorResponse.FileDescriptorProto);
    }

    static async Task RaiseCorruptAsync(GrpcChannel channel) =>
        await new Protocol.Etcdserverpb.Maintenance.MaintenanceClient(channel).AlarmAsync(
            new()
            {
                Action = Protocol.Etcdserverpb.AlarmRequest.Types.AlarmAction.Activate,
                Alarm = Protocol.Etcdserverpb.AlarmType.Corrupt,
            },
            cancellationToken: Token
        );
}
