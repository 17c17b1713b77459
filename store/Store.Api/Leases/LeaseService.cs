using System.Security.Cryptography;
using Google.Protobuf;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Leases;

/// <summary>etcdserverpb.Lease: grants and revokes go through the log, the time left
/// is the leader's to tell.</summary>
public sealed class LeaseService(MemberIdentity identity, INode loop, FairLimiter memory)
{
    /// <summary>Keys or leases that the loop is asked about at a time: everybody's writes wait meanwhile.</summary>
    const int PageMax = 1_000;

    /// <summary>Memory for what stands around a key or a lease in an answer.</summary>
    const long RowCost = 100;

    public ValueTask<RpcResult> GrantAsync(LeaseGrantRequest request, RpcCall call)
    {
        // Chosen here and not at apply: every member must come to the same id.
        // Positive, as etcd's own are: some clients print ids as signed numbers.
        while (request.ID == 0)
            request.ID = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
        return loop.ProposeAsync(new() { LeaseGrant = request }, call, identity);
    }

    public ValueTask<RpcResult> RevokeAsync(LeaseRevokeRequest request, RpcCall call) =>
        loop.ProposeAsync(new() { LeaseRevoke = request }, call, identity);

    /// <summary>Each request renews one lease. A lease that does not exist is reported with TTL 0.</summary>
    public async Task KeepAliveAsync(RequestStream<LeaseKeepAliveRequest> requests, RpcCall call)
    {
        while (await requests.MoveNext(call.Aborted))
        {
            // The header comes first: it must not show a revision at which the lease may have expired.
            var response = new LeaseKeepAliveResponse { Header = Header(), ID = requests.Current.ID };
            var renewal = await loop.RenewLeaseAsync(new(response.ID), call.Aborted);
            if (renewal.Error is not (StoreError.None or StoreError.LeaseNotFound))
                throw StatusMapping.ToException(renewal.Error);
            response.TTL = renewal.Error == StoreError.None ? renewal.TtlSeconds : 0;
            await call.Stream!.WriteAsync(response, call.Aborted);
        }
    }

    public async ValueTask<RpcResult> TimeToLiveAsync(LeaseTimeToLiveRequest request, RpcCall call)
    {
        var lease = await loop.LeaseTimeToLiveAsync(new(request.ID), call.Aborted);
        var response = new LeaseTimeToLiveResponse { Header = Header(), ID = request.ID };
        switch (lease.Error)
        {
            case StoreError.None:
                response.GrantedTTL = lease.GrantedSeconds;
                response.TTL = lease.RemainingSeconds;
                return request.Keys ? await WithKeysAsync(response, call) : RpcResult.Of(response);
            case StoreError.LeaseNotFound:
                // Not an error to etcd's clients.
                response.TTL = -1;
                return RpcResult.Of(response);
            default:
                return lease.Error;
        }
    }

    /// <summary>There may be millions. Nobody else waits for more than a page of them, and the client holds their
    /// memory until it has taken the answer.</summary>
    async ValueTask<RpcResult> WithKeysAsync(LeaseTimeToLiveResponse response, RpcCall call)
    {
        var id = new LeaseId(response.ID);
        if (await loop.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        var cost = await loop.ReadLeasesAsync(leases =>
            leases.Find(id) is { } lease ? lease.KeyCount * RowCost + 2 * lease.KeyBytes : 0
        );
        if (cost > memory.Budget)
            return StoreError.AnswerTooLarge;
        return await call.WithMemoryAsync(memory, cost, () => AddKeysAsync(id, response, call));
    }

    async ValueTask<RpcResult> AddKeysAsync(LeaseId id, LeaseTimeToLiveResponse response, RpcCall call)
    {
        var last = ReadOnlyMemory<byte>.Empty;
        while (true)
        {
            var page = await loop.ReadLeasesAsync(leases => leases.Find(id)?.KeysBehind(last.Span, PageMax) ?? []);
            // Keys may have been attached since the pipeline checked the permission.
            if (call.CheckRead(loop.View.Auth, page) is not StoreError.None and var denied)
                return denied;
            response.Keys.Add(page.Select(key => UnsafeByteOperations.UnsafeWrap(key)));
            if (page.Count < PageMax)
                return RpcResult.Of(response);
            last = page[^1];
            call.Aborted.ThrowIfCancellationRequested();
        }
    }

    /// <summary>As this member knows them. etcd sorts them by expiry at the leader; elsewhere nobody knows that, and
    /// they come by id.</summary>
    public async ValueTask<RpcResult> ListAsync(LeaseLeasesRequest request, RpcCall call)
    {
        var cost = loop.View.LeaseCount * RowCost;
        if (cost > memory.Budget)
            return StoreError.AnswerTooLarge;
        return await call.WithMemoryAsync(memory, cost, async () =>
        {
            var ids = await InOrderOfExpiryAsync(call.Aborted);
            var response = new LeaseLeasesResponse { Header = Header() };
            response.Leases.Add(ids.Select(id => new LeaseStatus { ID = id.Value }));
            return RpcResult.Of(response);
        });
    }

    async Task<LeaseId[]> InOrderOfExpiryAsync(CancellationToken cancellationToken)
    {
        LeaseId[] ids;
        using (var view = loop.View.Pin())
            ids = [.. view.Leases.Select(lease => lease.Id).Order()];
        if (!loop.IsLeader)
            return ids;
        var left = new long[ids.Length];
        for (var first = 0; first < ids.Length; first += PageMax)
        {
            var (from, to) = (first, Math.Min(first + PageMax, ids.Length));
            await loop.ReadLeasesAsync(leases =>
            {
                for (var i = from; i < to; i++)
                    left[i] = leases.TimeToLive(ids[i]).RemainingSeconds;
                return true;
            });
            cancellationToken.ThrowIfCancellationRequested();
        }
        return [.. ids.Zip(left).OrderBy(lease => lease.Second).Select(lease => lease.First)];
    }

    ResponseHeader Header() => identity.Header(loop.View.Revision, loop.Status);
}
