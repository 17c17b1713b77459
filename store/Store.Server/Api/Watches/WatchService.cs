using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Store.Protocol.Etcdserverpb;
using Store.State;

namespace Store.Server;

/// <summary>etcd's Watch service.</summary>
public sealed class WatchService(
    WatchFeed feed,
    INode loop,
    AccessControl access,
    MemberIdentity identity,
    ServerOptions options,
    LeaderLossMonitor leaderLoss,
    IHostApplicationLifetime lifetime,
    TimeProvider time,
    FlowController flow
) : Watch.WatchBase
{
    /// <param name="responseStream">Unused: answers go to the response's body as bytes that were encoded once for all
    /// watchers.</param>
    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream,
        IServerStreamWriter<WatchResponse> responseStream,
        ServerCallContext context
    )
    {
        using var client = StreamScope.Open(context, loop, access, leaderLoss, lifetime);
        var http = context.GetHttpContext();
        using var session = new WatchSession(
            feed,
            OutputOf(http),
            time,
            options.WatchProgressInterval,
            WatchLimits.Default with
            {
                MatchBytesMax = options.Memory.Responses,
            },
            () => client.Authorization.IsValid
        )
        {
            Turns = flow.Requests.For(http),
            TurnsOnDisk = flow.Work.PastEvents.For(http),
            Room = new(ConnectionMemory.Of(http)),
        };
        var receiving = ReceiveAsync(session, requestStream, context, client);
        try
        {
            await session.RunAsync(client.Ended);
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
        await client.EndAsync();
        await receiving;
        if (client.WhyEnded is { } why)
            throw StatusMapping.ToException(why);
    }

    WatchOutput OutputOf(HttpContext http) =>
        new(
            http.Response.BodyWriter,
            identity,
            () => loop.Status,
            options.MessageBytesMax,
            flow.Bytes.Events.For(http),
            flow.EventSendTimeout
        );

    /// <summary>
    /// Asked with the range as the client sent it: "a" without an end is one key, "a" to a zero byte is all from there
    /// on (GHSA-xg4h-6gfc-h4m8 took the one for the other). Whoever may not do it hears so in the answer to this
    /// request; the stream goes on.
    /// </summary>
    async ValueTask<StoreError> WhyDeniedAsync(WatchRequest request, ServerCallContext context)
    {
        if (request.CreateRequest is not { } create)
            return StoreError.None;
        var error = await WhyDeniedAsync(create, context);
        if (options.Audit is not null)
            AuditedCall.Of(context.GetHttpContext())?.Begin(create, error);
        return error;
    }

    async ValueTask<StoreError> WhyDeniedAsync(WatchCreateRequest create, ServerCallContext context)
    {
        var key = create.Key.IsEmpty ? ByteString.CopyFrom(0) : create.Key;
        var required = RequiredAccess.Read(key, create.RangeEnd);
        return (await access.AdmitToStreamAsync(context.GetHttpContext(), required)).Error;
    }

    /// <summary>A client that has closed its side may go on listening; one that breaks the protocol ends the stream
    /// with what was wrong.</summary>
    async Task ReceiveAsync(
        WatchSession session,
        IAsyncStreamReader<WatchRequest> requests,
        ServerCallContext context,
        StreamScope client
    )
    {
        try
        {
            while (await requests.MoveNext(client.Ended))
                await session.ReceiveAsync(
                    requests.Current,
                    await WhyDeniedAsync(requests.Current, context),
                    client.Ended
                );
        }
        catch (Exception) when (client.Ended.IsCancellationRequested)
        {
            // The stream has ended otherwise.
        }
        catch
        {
            WatchMetrics.StreamFailures.Of(("Type", "receive"), ("API", "watch")).Add();
            await client.EndAsync();
            throw;
        }
    }
}
