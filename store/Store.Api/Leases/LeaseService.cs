using System.Security.Cryptography;
using Google.Protobuf;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Views;

namespace Store.Api.Leases;

/// <summary>
/// Implements <c>etcdserverpb.Lease</c>. Grants and revocations are replicated through the Raft log, and only the
/// leader tracks the remaining TTL.
/// </summary>
public sealed class LeaseService(MemberIdentity identity, INode node, FlowController flow)
{
    /// <summary>
    /// The maximum number of keys or leases to read from the replica loop at a time. All writes are blocked during each
    /// read.
    /// </summary>
    const int PageSize = 1_000;

    /// <summary>The memory overhead of each key or lease in a response, in bytes.</summary>
    const long RowOverheadBytes = 100;

    readonly FairLimiter memory = flow.Bytes.Responses;

    public ValueTask<RpcResult> GrantAsync(LeaseGrantRequest request, RpcCall call)
    {
        // Generate the lease ID before proposing, because every member must apply the same ID. As in etcd, the ID is
        // positive, because some clients print IDs as signed numbers.
        while (request.ID == 0)
            request.ID = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
        return node.ProposeAsync(new() { LeaseGrant = request }, call, identity);
    }

    public async ValueTask<RpcResult> RevokeAsync(LeaseRevokeRequest request, RpcCall call)
    {
        var keys = call.Share is null
            ? 0
            : await node.ReadLeasesAsync(leases => leases.Find(new(request.ID))?.KeyCount ?? 0);
        var turn = flow.Scheduler.TurnFor(call.Share, WriteCost.OfDeletions(keys));
        return await node.ProposeAsync(new() { LeaseRevoke = request, Turn = turn }, call, identity);
    }

    /// <summary>Each request renews one lease. A lease that does not exist is reported with TTL 0.</summary>
    public async Task KeepAliveAsync(RequestStream<LeaseKeepAliveRequest> requests, RpcCall call)
    {
        while (await requests.MoveNext(call.Aborted))
        {
            // Create the header before renewing, so that it cannot report a revision at which the lease may have
            // expired.
            var response = new LeaseKeepAliveResponse { Header = Header(), ID = requests.Current.ID };
            var renewal = await node.RenewLeaseAsync(new(response.ID), call.Aborted);
            if (renewal.Error is not (StoreError.None or StoreError.LeaseNotFound))
                throw StatusMapping.ToException(renewal.Error);
            response.TTL = renewal.Error == StoreError.None ? renewal.TtlSeconds : 0;
            await call.Stream!.WriteAsync(response, call.Aborted);
        }
    }

    public async ValueTask<RpcResult> TimeToLiveAsync(LeaseTimeToLiveRequest request, RpcCall call)
    {
        var lease = await node.LeaseTimeToLiveAsync(new(request.ID), call.Aborted);
        var response = new LeaseTimeToLiveResponse { Header = Header(), ID = request.ID };
        switch (await IsForeignAsync(new(request.ID), call) ? StoreError.LeaseNotFound : lease.Error)
        {
            case StoreError.None:
                response.GrantedTTL = lease.GrantedSeconds;
                response.TTL = lease.RemainingSeconds;
                return request.Keys ? await WithKeysAsync(response, call) : RpcResult.Of(response);
            case StoreError.LeaseNotFound:
                // etcd clients expect a TTL of -1 for an unknown lease, not an error.
                response.TTL = -1;
                return RpcResult.Of(response);
            default:
                return lease.Error;
        }
    }

    /// <summary>
    /// Returns whether a lease belongs to another keyspace. Authorization does not cover this case, because etcd lets
    /// every user read the TTL of any lease.
    /// </summary>
    async ValueTask<bool> IsForeignAsync(LeaseId id, RpcCall call) =>
        call.Keyspace != Keyspace.Whole
        && await node.ReadLeasesAsync(leases => leases.Find(id) is { } lease && lease.Tenant != (call.Tenant?.Id ?? 0));

    /// <summary>
    /// Adds the keys attached to a lease to the response. A lease can have millions of keys, so they are read one page
    /// at a time to avoid blocking other requests. The call holds a memory permit until the client has received the
    /// response.
    /// </summary>
    async ValueTask<RpcResult> WithKeysAsync(LeaseTimeToLiveResponse response, RpcCall call)
    {
        var id = new LeaseId(response.ID);
        if (await node.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        if (node.CheckServes(call) is not StoreError.None and var fenced)
            return fenced;
        var cost = await node.ReadLeasesAsync(leases =>
            leases.Find(id) is { } lease ? lease.KeyCount * RowOverheadBytes + 2 * lease.KeyBytes : 0
        );
        if (cost > memory.Budget)
            return StoreError.ResponseTooLarge;
        return await call.WithMemoryAsync(memory, cost, () => AddKeysAsync(id, response, call));
    }

    async ValueTask<RpcResult> AddKeysAsync(LeaseId id, LeaseTimeToLiveResponse response, RpcCall call)
    {
        var last = ReadOnlyMemory<byte>.Empty;
        while (true)
        {
            var (page, view) = await node.ReadLeasesAsync(leases =>
                (leases.Find(id)?.KeysAfter(last.Span, PageSize) ?? [], leases.View)
            );
            // The page may list keys that a sliced command has yet to delete.
            if (view.Incomplete is { } sliced && page.Any(key => sliced.Keys.Contains(key.Span)))
            {
                if (await node.UnlockedViewAsync(next => IsIncomplete(next, sliced), call.Aborted) is null)
                    return StoreError.Timeout;
                continue;
            }
            // Check the permission again, because keys may have been attached to the lease since the request was
            // authorized.
            if (call.CheckRead(node.View.Auth, page) is not StoreError.None and var denied)
                return denied;
            response.Keys.Add(page.Select(key => UnsafeByteOperations.UnsafeWrap(key)));
            if (page.Count < PageSize)
                return RpcResult.Of(response);
            last = page[^1];
            call.Aborted.ThrowIfCancellationRequested();
        }

        static bool IsIncomplete(StateView view, IncompleteRevision sliced) => view.CompleteRevision < sliced.Revision;
    }

    /// <summary>
    /// Lists the leases known to this member. As in etcd, the leader sorts them by expiration time. Other members do
    /// not know the expiration times and sort by ID.
    /// </summary>
    public async ValueTask<RpcResult> ListAsync(LeaseLeasesRequest request, RpcCall call)
    {
        var leases = call.Tenant is { } tenant ? node.View.UsageOf(tenant.Id).Leases : node.View.LeaseCount;
        var cost = leases * RowOverheadBytes;
        if (cost > memory.Budget)
            return StoreError.ResponseTooLarge;
        return await call.WithMemoryAsync(memory, cost, async () =>
        {
            var ids = await ListByExpirationAsync(await VisibleLeasesAsync(call), call.Aborted);
            var response = new LeaseLeasesResponse { Header = Header() };
            response.Leases.Add(ids.Select(id => new LeaseStatus { ID = id.Value }));
            return RpcResult.Of(response);
        });
    }

    /// <summary>Returns the leases of the caller's keyspace, in the order of the IDs that the caller sees.</summary>
    async Task<LeaseId[]> VisibleLeasesAsync(RpcCall call)
    {
        if (call.Tenant is { } tenant)
        {
            var owned = await node.ReadLeasesAsync(leases => leases.OwnedBy(tenant.Id).ToArray());
            return [.. owned.OrderBy(id => call.Keyspace.Lease(id.Value))];
        }
        using var view = node.View.Pin();
        var visible = view.Leases.Where(lease => lease.Tenant == 0 || call.Keyspace == Keyspace.Whole);
        return [.. visible.Select(lease => lease.Id).Order()];
    }

    async Task<LeaseId[]> ListByExpirationAsync(LeaseId[] ids, CancellationToken cancellationToken)
    {
        if (!node.IsLeader)
            return ids;
        var remainingSeconds = new long[ids.Length];
        for (var first = 0; first < ids.Length; first += PageSize)
        {
            var from = first;
            var to = Math.Min(first + PageSize, ids.Length);
            await node.ReadLeasesAsync(leases =>
            {
                for (var i = from; i < to; i++)
                    remainingSeconds[i] = leases.TimeToLive(ids[i]).RemainingSeconds;
                return true;
            });
            cancellationToken.ThrowIfCancellationRequested();
        }
        return [.. ids.Zip(remainingSeconds).OrderBy(lease => lease.Second).Select(lease => lease.First)];
    }

    ResponseHeader Header() => identity.Header(node.View.Revision, node.Status);
}
