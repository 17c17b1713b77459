using Grpc.Core;
using Store.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replication;
using Store.Replication.Sources;
using static Store.Protocol.Etcdserverpb.Maintenance;

namespace Store.Kubeadm;

/// <summary>
/// Sends requests to one client URL, whichever server listens on it. Every method throws
/// <see cref="RequestFailedException"/> if the request fails.
/// </summary>
sealed class Datastore(MemberOptions options) : IDisposable
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    readonly SemaphoreSlim turn = new(1);
    MemberClient? client;

    public MemberOptions Options => options;

    public Task<StatusResponse> StatusAsync() =>
        CallAsync((channel, call) => new MaintenanceClient(channel).StatusAsync(new(), call));

    public async Task<bool> IsServingAsync()
    {
        try
        {
            await RequireServingAsync();
            return true;
        }
        catch (RequestFailedException)
        {
            return false;
        }
    }

    /// <summary>Completes a linearizable read, which requires a quorum and a member that is not a learner.</summary>
    public Task RequireServingAsync() =>
        CallAsync(
            (channel, call) =>
                new KV.KVClient(channel).RangeAsync(
                    new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("health") },
                    call
                )
        );

    /// <summary>Identifies the server. StoreCluster reports an etcd version, but only it has the history API.</summary>
    public Task<ServerKind> KindAsync() =>
        InvokeAsync(
            async (channel, call) =>
            {
                try
                {
                    await new HistoryService.HistoryServiceClient(channel).BoundsAsync(new(), call);
                    return ServerKind.StoreCluster;
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
                {
                    return ServerKind.Etcd;
                }
            }
        );

    /// <summary>Returns the link of a shadow, or <c>null</c> if it has none.</summary>
    public Task<ReplicationStatus> ReplicationAsync() =>
        CallAsync((channel, call) => new ReplicationService.ReplicationServiceClient(channel).StatusAsync(new(), call));

    public async Task<IReadOnlyList<Member>> MembersAsync() =>
        (
            await CallAsync(
                (channel, call) =>
                    new Cluster.ClusterClient(channel).MemberListAsync(new() { Linearizable = true }, call)
            )
        ).Members;

    public async Task<Member?> FindMemberAsync(string peerUrl) =>
        (await MembersAsync()).FirstOrDefault(member => member.PeerURLs.Contains(peerUrl));

    public Task AddLearnerAsync(string peerUrl) =>
        CallAsync(
            (channel, call) =>
                new Cluster.ClusterClient(channel).MemberAddAsync(
                    new() { PeerURLs = { peerUrl }, IsLearner = true },
                    call
                )
        );

    public Task PromoteAsync(ulong member) =>
        CallAsync(
            (channel, call) => new Cluster.ClusterClient(channel).MemberPromoteAsync(new() { ID = member }, call)
        );

    public Task RemoveAsync(ulong member) =>
        CallAsync((channel, call) => new Cluster.ClusterClient(channel).MemberRemoveAsync(new() { ID = member }, call));

    /// <summary>Transfers leadership. This client must be connected to the leader.</summary>
    public Task MoveLeaderAsync(ulong target) =>
        CallAsync((channel, call) => new MaintenanceClient(channel).MoveLeaderAsync(new() { TargetID = target }, call));

    /// <inheritdoc cref="EtcdClient.FreezeRequest"/>
    public Task FreezeAsync(bool frozen) =>
        CallAsync((channel, call) => new MaintenanceClient(channel).AlarmAsync(EtcdClient.FreezeRequest(frozen), call));

    public Task<T> CallAsync<T>(Func<ChannelBase, CallOptions, AsyncUnaryCall<T>> request) =>
        InvokeAsync((channel, call) => request(channel, call).ResponseAsync);

    async Task<T> InvokeAsync<T>(Func<ChannelBase, CallOptions, Task<T>> request)
    {
        await turn.WaitAsync();
        try
        {
            client ??= new(options);
            return await client.InvokeAsync(
                (channel, headers) => request(channel, new(headers, client.Deadline(RequestTimeout))),
                CancellationToken.None
            );
        }
        catch (ClientException e) when (e.InnerException is RpcException failure)
        {
            // A new channel connects immediately, whereas this one would back off while the server is being replaced.
            client?.Dispose();
            client = null;
            throw new RequestFailedException($"{options.Endpoint.Authority}: {SourceErrors.Describe(failure)}");
        }
        finally
        {
            turn.Release();
        }
    }

    public void Dispose()
    {
        client?.Dispose();
        turn.Dispose();
    }
}
