using Google.Protobuf;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Watches;

/// <summary>etcd's Watch service.</summary>
public sealed class WatchService(
    WatchFeed feed,
    INode loop,
    MemberIdentity identity,
    ApiOptions options,
    TimeProvider time,
    FlowController flow
)
{
    /// <summary>Responses go directly to the HTTP body, as bytes that were encoded once for all watchers.</summary>
    public async Task WatchAsync(RequestStream<WatchRequest> requests, RpcCall call)
    {
        var (http, stream) = (call.Http, call.Stream!);
        using var session = new WatchSession(
            feed,
            OutputOf(call),
            time,
            options.WatchProgressInterval,
            WatchLimits.Default with
            {
                MatchBytesMax = options.Memory.Responses,
            },
            () => stream.IsAuthorized
        )
        {
            Limiter = flow.Requests.For(http),
            DiskLimiter = flow.Work.PastEvents.For(http),
            Memory = call.Connection?.Memory,
        };
        var receiving = ReceiveAsync(session, requests, stream);
        try
        {
            await session.RunAsync(call.Aborted);
        }
        catch (SendTimeoutException)
        {
            // etcd's clients open another, and go on where they were.
            http.Abort();
        }
        catch (OperationCanceledException)
        {
            // A write was cut short: why is told below.
        }
        await stream.EndAsync();
        await receiving;
        if (stream.EndReason is { } reason)
            throw StatusMapping.ToException(reason == StoreError.RequestCanceled ? StoreError.WatchCanceled : reason);
    }

    /// <summary>
    /// Uses the range as the client sent it: "a" without an end is one key, and "a" to a zero byte is every key from
    /// there on. GHSA-xg4h-6gfc-h4m8 confused the two.
    /// </summary>
    public static RequiredAccess? AccessOf(WatchRequest request) =>
        request.CreateRequest is { } create
            ? RequiredAccess.Read(create.Key.IsEmpty ? ByteString.CopyFrom(0) : create.Key, create.RangeEnd)
            : null;

    WatchOutput OutputOf(RpcCall call) =>
        new(
            call.Http.Response.BodyWriter,
            identity,
            () => loop.Status,
            options.MessageBytesMax,
            flow.Bytes.Events.For(call.Http),
            flow.EventSendTimeout
        )
        {
            Metrics = call.Method.Metrics,
        };

    /// <summary>A client that has closed its side may go on listening; one that breaks the protocol ends the stream
    /// with what was wrong.</summary>
    static async Task ReceiveAsync(WatchSession session, RequestStream<WatchRequest> requests, RpcStream stream)
    {
        try
        {
            // A denied watcher is reported in its response, and the stream continues.
            while (await requests.ReadAsync(stream.Ended) is { } denial)
                await session.ReceiveAsync(requests.Current, denial, stream.Ended);
        }
        catch (Exception) when (stream.Ended.IsCancellationRequested)
        {
            // The stream has ended otherwise.
        }
        catch
        {
            WatchMetrics.StreamFailures.Of(("Type", "receive"), ("API", "watch")).Add();
            await stream.EndAsync();
            throw;
        }
    }
}
