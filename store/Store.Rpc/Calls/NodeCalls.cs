using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Store.State;
using Store.State.Quotas;
using Store.State.Replicas;
using Store.State.Requests;

namespace Store.Rpc.Calls;

/// <summary>
/// Performs proposals and linearizable reads on behalf of a call and records their steps for the slow request log.
/// </summary>
public static class NodeCalls
{
    /// <summary>The limits of an estimate that takes about a millisecond.</summary>
    const long QuickResponseBytes = 4 << 20,
        QuickKeyVisits = 30_000;

    extension(INode node)
    {
        /// <summary>
        /// Estimates the cost of a request. For an expensive one this is a scan, which must take turns.
        /// </summary>
        public async ValueTask<CommandCost> EstimateAsync(IMessage? request, RpcCall call, FlowController flow)
        {
            var cost = node.View.EstimateCost(request, QuickResponseBytes, QuickKeyVisits);
            if (cost is { ResponseCost: <= QuickResponseBytes, KeyVisits: <= QuickKeyVisits })
                return cost;
            using var permit = await call.AcquireAsync(flow.Scheduler.Scans);
            return node.View.EstimateCost(request, flow.Bytes.Responses.Budget);
        }

        /// <summary>
        /// Proposes a command with the caller's identity attached, so that the state machine can check the permission
        /// again.
        /// </summary>
        public Task<Reply> ProposeAsync(Command command, RpcCall call)
        {
            if (!call.Credentials.IsAnonymous)
            {
                command.Username = call.Credentials.User;
                command.AuthRevision = call.Credentials.Revision;
                command.MaxKeyVisits = call.MaxKeyVisits;
            }
            call.Trace?.Enter(RequestSteps.WaitingForLeader);
            return node.ProposeAsync(command, call.Trace);
        }

        /// <summary>Proposes a command and returns the state machine's response with a complete header.</summary>
        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public async ValueTask<RpcResult> ProposeAsync(Command command, RpcCall call, MemberIdentity identity)
        {
            call.IsProposing = true;
            var reply = await node.ProposeAsync(command, call);
            call.IsProposing = false;
            call.Share?.Additions.Charge(WriteCost.OfVisits((reply.Result?.KeyVisits ?? 0) - call.Cost.KeyVisits));
            if (reply.Error != StoreError.None)
                return reply.Error;
            if (reply.Result!.Error != StoreError.None)
                return reply.Result.Error;
            var response = reply.Result.Response!;
            identity.Stamp(HeaderOf(response), node.Status);
            return RpcResult.Of(response);
        }

        public async ValueTask<StoreError> ReadIndexAsync(RpcCall call)
        {
            call.Trace?.Enter(RequestSteps.WaitingForLeader);
            var error = await node.ReadIndexAsync(call.Aborted);
            call.Trace?.Enter(RequestSteps.Working);
            return error;
        }

        /// <summary>
        /// Checks that this cluster still serves the caller's keys. A linearizable read must call it after the read
        /// index, because a lagging member learns of a fence only then, when another cluster may already have writes.
        /// </summary>
        public StoreError CheckServes(RpcCall call) => node.View.KeyspaceStateOf(call.Tenant?.Id ?? 0).Writes;
    }

    /// <summary>
    /// Returns the header of a response. Common response types are handled directly, because the protobuf field
    /// accessor uses reflection.
    /// </summary>
    static ResponseHeader HeaderOf(IMessage response) =>
        response switch
        {
            PutResponse put => put.Header,
            TxnResponse txn => txn.Header,
            DeleteRangeResponse delete => delete.Header,
            LeaseGrantResponse grant => grant.Header,
            LeaseRevokeResponse revoke => revoke.Header,
            _ => (ResponseHeader)response.Descriptor.FindFieldByName("header").Accessor.GetValue(response),
        };
}
