using System.Text.Json;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Membership;

namespace Store.Kubeadm;

enum NodePhase
{
    /// <summary>The node has passed its checks, and its bridge pod is waiting at the gate.</summary>
    Ready,

    /// <summary>The first node is removing the other members and replacing its server.</summary>
    Switching,

    /// <summary>The node's new server is a voting member.</summary>
    Serving,
}

/// <summary>The state that a running migration command reports to the commands on the other nodes.</summary>
/// <param name="First">The first node of its plan. Plans differ if a shadow was added or removed between them.</param>
sealed record NodeRecord(string Name, string PeerUrl, ServerImage Image, NodePhase Phase, string First)
{
    /// <summary>The limits of the node's new member, or <c>null</c> if that member is etcd.</summary>
    public MemberLimits? Limits { get; init; }
}

/// <summary>
/// Shares <see cref="NodeRecord"/>s through the cluster that is being migrated, so the nodes need no other connection
/// to each other. The records are copied with all other keys. Each has a lease, so no node waits for a command that is
/// no longer running.
/// </summary>
/// <param name="cluster">The first node, which is a member at all times.</param>
sealed class NodeRecords(Datastore cluster, string name) : IAsyncDisposable
{
    const string Prefix = State.History.InternalKeys.Kubeadm + "nodes/";
    const int LeaseSeconds = 20;
    static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(4);

    readonly CancellationTokenSource disposed = new();
    readonly SemaphoreSlim turn = new(1);
    Task? renewing;
    volatile NodeRecord? own;

    /// <summary>Publishes this node's record. If that fails, it is still published at the next renewal.</summary>
    /// <exception cref="RequestFailedException">The cluster does not accept writes.</exception>
    public async Task PublishAsync(NodeRecord record)
    {
        own = record;
        renewing ??= RenewAsync();
        await WriteAsync();
    }

    /// <summary>Publishes this node's record now, or as soon as the cluster accepts writes.</summary>
    public async Task PublishEventuallyAsync(NodeRecord record)
    {
        try
        {
            await PublishAsync(record);
        }
        catch (RequestFailedException)
        {
            // The cluster is read-only or stopped during the switchover, and no lease expires in that time.
        }
    }

    /// <summary>Deletes this node's record, which an earlier command may have left behind.</summary>
    public Task WithdrawAsync() =>
        cluster.CallAsync((channel, call) => new KV.KVClient(channel).DeleteRangeAsync(new() { Key = Key }, call));

    /// <summary>Returns the records of the other nodes.</summary>
    public async Task<IReadOnlyList<NodeRecord>> ReadOthersAsync()
    {
        var range = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(Prefix),
            RangeEnd = ByteString.CopyFromUtf8(Prefix[..^1] + '0'),
        };
        var response = await cluster.CallAsync((channel, call) => new KV.KVClient(channel).RangeAsync(range, call));
        return [.. response.Kvs.Select(Parse).OfType<NodeRecord>().Where(record => record.Name != name)];
    }

    public async ValueTask DisposeAsync()
    {
        await disposed.CancelAsync();
        if (renewing is not null)
        {
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // If the request fails, the lease expires instead.
            await WithdrawAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        disposed.Dispose();
        turn.Dispose();
    }

    ByteString Key => ByteString.CopyFromUtf8(Prefix + name);

    static NodeRecord? Parse(Protocol.Mvccpb.KeyValue pair)
    {
        try
        {
            return JsonSerializer.Deserialize(pair.Value.Span, KubeadmJson.Default.NodeRecord);
        }
        catch (JsonException)
        {
            // Another version of this command wrote the record, so that node is not ready for this migration.
            return null;
        }
    }

    async Task RenewAsync()
    {
        while (true)
        {
            await Task.Delay(RenewalInterval, disposed.Token);
            try
            {
                await WriteAsync();
            }
            catch (RequestFailedException)
            {
                // The next renewal retries.
            }
        }
    }

    async Task WriteAsync()
    {
        await turn.WaitAsync(CancellationToken.None);
        try
        {
            var lease = await cluster.CallAsync(
                (channel, call) => new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = LeaseSeconds }, call)
            );
            var value = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(own, KubeadmJson.Default.NodeRecord!));
            var put = new PutRequest
            {
                Key = Key,
                Value = value,
                Lease = lease.ID,
            };
            await cluster.CallAsync((channel, call) => new KV.KVClient(channel).PutAsync(put, call));
        }
        finally
        {
            turn.Release();
        }
    }
}
