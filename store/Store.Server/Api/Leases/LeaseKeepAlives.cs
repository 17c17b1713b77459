using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Store.Protocol.Etcdserverpb;
using Store.State;

namespace Store.Server;

/// <summary>The stream of etcd's Lease service: each request renews one lease. A lease that is not there is answered
/// with TTL 0, not with an error.</summary>
public sealed class LeaseKeepAlives(
    INode loop,
    AccessControl access,
    MemberIdentity identity,
    ServerOptions options,
    LeaderLossMonitor leaderLoss,
    IHostApplicationLifetime lifetime
) : Lease.LeaseBase
{
    readonly bool isAudited = options.Audit is not null;

    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream,
        IServerStreamWriter<LeaseKeepAliveResponse> responseStream,
        ServerCallContext context
    )
    {
        using var client = StreamScope.Open(context, loop, access, leaderLoss, lifetime);
        try
        {
            while (await requestStream.MoveNext(client.Ended))
            {
                // The stream is told of when it ends, with the last of its leases: one line for each renewal would
                // drown all others.
                if (isAudited)
                    AuditedCall.Of(context.GetHttpContext())?.Take(requestStream.Current);
                // For each request anew: what hangs on the lease, and what the caller may do, changes while the stream
                // is open.
                await access.RequireAsync(context, RequiredAccess.WriteLease(new(requestStream.Current.ID)));
                await responseStream.WriteAsync(await RenewAsync(requestStream.Current, client.Ended), client.Ended);
            }
        }
        catch (Exception) when (client.Ended.IsCancellationRequested)
        {
            throw StatusMapping.ToException(client.WhyEnded ?? StoreError.RequestCanceled);
        }
    }

    async Task<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CancellationToken cancellationToken)
    {
        // The header first: it must not tell a revision at which the lease may be gone already.
        var response = new LeaseKeepAliveResponse
        {
            Header = identity.Header(loop.View.Revision, loop.Status),
            ID = request.ID,
        };
        var renewal = await loop.RenewLeaseAsync(new(request.ID), cancellationToken);
        if (renewal.Error is not (StoreError.None or StoreError.LeaseNotFound))
            throw StatusMapping.ToException(renewal.Error);
        response.TTL = renewal.Error == StoreError.None ? renewal.TtlSeconds : 0;
        return response;
    }
}
