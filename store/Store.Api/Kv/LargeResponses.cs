using Google.Protobuf;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Keyspaces;
using Store.State.Requests;
using Store.State.Views;

namespace Store.Api.Kv;

/// <summary>Serves the transactions and deletions whose rows do not fit into memory, from a pinned view.</summary>
sealed class LargeResponses(MemberIdentity identity, INode node, FlowController flow)
{
    static readonly Status PreviousValuesCompacted = new(
        StatusCode.DataLoss,
        "the keys were deleted, but a compaction removed their previous values before they could be sent"
    );

    /// <summary>Runs a read-only transaction, for which the member must already be readable.</summary>
    public async ValueTask<RpcResult> ReadAsync(TxnRequest request, RpcCall call)
    {
        var pages = new RangePageWriter(call, flow);
        await pages.ReserveAsync(node.View, TxnRows.RangesOf(request));
        PinnedView? view = null;
        StreamedMessage? response = null;
        try
        {
            view = await flow.PinnedViews.PinAsync(node, call.Http, TxnRows.KeysOf(request));
            using var permit = await call.AcquireAsync(flow.Scheduler.Scans);
            var error = TxnRows.Begin(view, request, flow.Bytes.Responses.Budget, call.Keyspace, out var read);
            if (read is null)
                return error;
            KvMetrics.Add(read.Operations);
            identity.Stamp(read.Response.Header, node.Status);
            response = new StreamedMessage(read.Response, read.Rows, view, pages);
            return RpcResult.Of(response);
        }
        finally
        {
            if (response is null)
            {
                view?.Dispose();
                pages.Dispose();
            }
        }
    }

    /// <summary>Proposes a request without its previous values, and adds them to the response.</summary>
    /// <param name="cost">The cost of the request without them.</param>
    public async ValueTask<RpcResult> DeleteAsync(
        PreviousRows previous,
        CommandCost cost,
        RpcCall call,
        Func<ValueTask<RpcResult>> propose
    )
    {
        var pages = new RangePageWriter(call, flow);
        await pages.ReserveAsync(cost.ResponseCost);
        PinnedView? view = null;
        StreamedMessage? response = null;
        try
        {
            var result = await propose();
            if (result.Message is not { } applied)
                return result;
            var revision = HeaderOf(applied).Revision;
            view = await flow.PinnedViews.PinAsync(node, call.Http, previous.KeysBefore(revision));
            using var permit = await call.AcquireAsync(flow.Scheduler.Scans);
            if (previous.Begin(view, applied, revision, call.Keyspace) is not { } rows)
                return PreviousValuesCompacted;
            // As in etcd, the lookup of previous values counts as a range.
            KvMetrics.Ranges.Add(rows.Count);
            call.Keyspace.TranslateResponse(applied);
            response = new StreamedMessage(applied, rows, view, pages);
            return RpcResult.Of(response);
        }
        finally
        {
            if (response is null)
            {
                view?.Dispose();
                pages.Dispose();
            }
        }
    }

    static ResponseHeader HeaderOf(IMessage response) =>
        response is TxnResponse txn ? txn.Header : ((DeleteRangeResponse)response).Header;
}
