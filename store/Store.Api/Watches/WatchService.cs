using Google.Protobuf;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Views;
using Store.State.Watch;

namespace Store.Api.Watches;

/// <summary>Implements <c>etcdserverpb.Watch</c>.</summary>
public sealed class WatchService(
    WatchFeed feed,
    INode node,
    MemberIdentity identity,
    ApiOptions options,
    TimeProvider time,
    FlowController flow
)
{
    /// <summary>
    /// Serves one watch stream. Responses are written directly to the HTTP body from bytes that were encoded once for
    /// all watchers.
    /// </summary>
    public async Task WatchAsync(RequestStream<WatchRequest> requests, RpcCall call)
    {
        var http = call.Http;
        var stream = call.Stream!;
        using var session = new WatchSession(
            feed,
            CreateOutput(call),
            time,
            options.WatchProgressInterval,
            WatchLimits.Default with
            {
                MaxMatchBytes = options.Memory.Work.Responses,
            },
            () => stream.IsAuthorized && !stream.IsOutdated()
        )
        {
            WatchLimit = new(call, node),
            ScanLimiter = flow.Scheduler.Scans.For(http),
            Memory = call.Connection?.Memory,
            WatcherAccount = call.Connection is { } connection ? flow.Watchers.Open(connection.Memory) : null,
            CurrentKeyspace = () => KeyspaceOf(node.View, call.Tenant?.Id ?? 0),
        };
        stream.Authorization?.FenceChanged = session.Wake;
        var receiving = ReceiveAsync(session, requests, stream);
        try
        {
            await session.RunAsync(call.Aborted);
        }
        catch (Exception e) when (e is SendTimeoutException or EventsLostException)
        {
            // Aborting is safe because etcd clients open a new stream and resume from their last revision.
            http.Abort();
        }
        catch (OperationCanceledException)
        {
            // A write was canceled. The reason is reported below.
        }
        await stream.EndAsync();
        await receiving;
        if (stream.EndReason is { } reason)
            throw StatusMapping.ToException(reason == StoreError.RequestCanceled ? StoreError.WatchCanceled : reason);
    }

    /// <summary>
    /// Returns the permission that a watch request requires. The range is used exactly as the client sent it. The key
    /// "a" without a range end selects a single key. The same key with a single zero byte as the range end selects
    /// every key from "a" onward. Confusing these two cases caused GHSA-xg4h-6gfc-h4m8.
    /// </summary>
    public static RequiredAccess? AccessOf(WatchRequest request) =>
        request.CreateRequest is { } create
            ? RequiredAccess.Read(create.Key.IsEmpty ? ByteString.CopyFrom(0) : create.Key, create.RangeEnd)
            : null;

    WatchOutput CreateOutput(RpcCall call) =>
        new(
            call.Http.Response.BodyWriter,
            identity,
            () => node.Status,
            options.MaxMessageBytes,
            flow.Bytes.Events.For(call.Http),
            flow.EventSendTimeout
        )
        {
            Metrics = call.Method.Metrics,
            ScanLimiter = flow.Scheduler.Scans.For(call.Http),
            // The JSON gateway holds each response in memory.
            MaxResponseBytes = call.IsViaGateway ? flow.Bytes.Responses.Budget : int.MaxValue,
        };

    /// <summary>
    /// Reads requests from the client. A client that half-closes the stream continues to receive events. A protocol
    /// violation terminates the stream with the corresponding error.
    /// </summary>
    static async Task ReceiveAsync(WatchSession session, RequestStream<WatchRequest> requests, RpcStream stream)
    {
        try
        {
            // If permission for a watcher is denied, the client receives an error response for that watcher only. The
            // stream remains open.
            while (await requests.ReadAsync(stream.Ended) is { } denial)
                await session.ReceiveAsync(requests.Current, denial, stream.Ended);
        }
        catch (Exception) when (stream.Ended.IsCancellationRequested)
        {
            // The stream was already closed for another reason.
        }
        catch
        {
            WatchMetrics.StreamFailures.WithLabels(("Type", "receive"), ("API", "watch")).Add();
            await stream.EndAsync();
            throw;
        }
    }

    static (bool IsServed, Tenant? Tenant) KeyspaceOf(StateView view, uint tenant) =>
        (view.KeyspaceStateOf(tenant).ServesLocalReads, view.Auth.Tenants.Find(tenant));
}
