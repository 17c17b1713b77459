using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Store.Server;

/// <summary>
/// gRPC's unary calls straight on Kestrel's pipes (gRPC over HTTP/2, wire format): five bytes of prefix, one message,
/// one answer, a status in the trailers. The general gRPC stack allocates a call context, a deadline timer, a linked
/// cancellation and a response copy for each request, which is what a Range of one key would mostly consist of. Streams
/// are served by Grpc.AspNetCore behind this.
/// </summary>
/// <remarks>
/// grpc-timeout is left to the client, which stops waiting by itself and resets the stream; here every wait is bounded
/// by the request timeout.
/// </remarks>
sealed class UnaryEndpoint(
    IEnumerable<UnaryMethod> methods,
    int messageBytesMax,
    INode loop,
    FlowController flow,
    RunningRequests running,
    SlowRequestLog slow,
    ILogger logger
)
{
    /// <summary>A longer message takes memory of its client's from its first bytes until its turn has come.</summary>
    public const int ShortMessageBytes = 64 << 10;

    /// <summary>That the client takes a shorter answer is not waited for. Its turn would be held meanwhile, and what
    /// the client says of its room may stand behind its other requests (<see cref="BackpressureReader"/>).</summary>
    const int ShortAnswerBytes = RangeRowWriter.FlushBytes;

    const string ContentType = "application/grpc";
    const string StatusName = "grpc-status",
        MessageName = "grpc-message";

    readonly FrozenDictionary<string, UnaryMethod> methods = methods.ToFrozenDictionary(
        m => m.Path,
        StringComparer.Ordinal
    );

    /// <summary>Enforced here because every call passes through: unary, streaming, and from the JSON gateway.</summary>
    public AuthRequirement? AuthRequirement { get; init; }

    /// <summary>The middleware: answers the calls it knows and passes everything else on.</summary>
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Request;
        if (!IsGrpc(request))
            return next(http);
        if (AuthRequirement is { } required && !loop.View.Auth.Enabled && required.Rejection(http) is { } rejection)
        {
            Refuse(http, rejection);
            return Task.CompletedTask;
        }
        if (CorruptionGate.Check(loop, request.Path.Value!) is not State.StoreError.None and var rebuilding)
        {
            Refuse(http, StatusMapping.ToStatus(rebuilding));
            return Task.CompletedTask;
        }
        if (!methods.TryGetValue(request.Path.Value!, out var method))
            return StreamRequests.ServeAsync(http, next, isOpen: !loop.View.Auth.Enabled, messageBytesMax, flow);
        return ServeAsync(http, method);
    }

    /// <summary>As Grpc.AspNetCore sees it, which takes the type in any case: else it would serve what nobody here
    /// has checked as gRPC.</summary>
    public static bool IsGrpc(HttpRequest request) =>
        HttpMethods.IsPost(request.Method)
        && HttpProtocol.IsHttp2(request.Protocol)
        && request.ContentType is { } type
        && type.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase)
        && (type.Length == ContentType.Length || type[ContentType.Length] is '+' or ';');

    /// <summary>A call that ends with an error and nothing else: its status stands in the headers
    /// ("Trailers-Only").</summary>
    public static void Refuse(HttpContext http, Status status)
    {
        var response = http.Response;
        response.ContentType = ContentType;
        response.Headers[StatusName] = ((int)status.StatusCode).ToString();
        if (status.Detail.Length > 0)
            response.Headers[MessageName] = PercentEncode(status.Detail);
    }

    async Task ServeAsync(HttpContext http, UnaryMethod method)
    {
        var start = method.Metrics.Start();
        var span = RpcSpans.Start(http);
        var connected = http.Features.Get<ClientConnection>();
        connected?.Use.Begin();
        var request = running.Enter(method.Path, connected?.Of(http.Request.Headers) ?? Client.Anonymous, start);
        var code = StatusCode.OK;
        try
        {
            request.Memory = connected?.Memory;
            code = await AnswerAsync(http, method, request);
        }
        catch (Exception exception)
            when (exception
                    is OperationCanceledException
                        or ConnectionAbortedException
                        or ConnectionResetException
                        or IOException
            )
        {
            // The caller has gone: nobody to tell.
            code = StatusCode.Cancelled;
            http.Abort();
        }
        catch (Exception exception)
        {
            var status = FailedRequests.StatusOf(exception, method.Path, loop, logger);
            code = status.StatusCode;
            if (http.Response.HasStarted || request.AnswerBytes > 0)
                http.Abort();
            else
                Refuse(http, status);
        }

        connected?.Use.End();
        var took = method.Metrics.End(start, code, onlyRead: request.Write is null);
        request.Leaderless = loop.Timings.Leaderless;
        if (took > slow.Least && !method.WaitsForOthers)
        {
            request.Standstill = loop.LastPause;
            slow.Tell(request, took, code);
        }

        span.End(code, request);
        request.ReleaseMemory();
        request.End();
    }

    async ValueTask<StatusCode> AnswerAsync(HttpContext http, UnaryMethod method, RunningRequest request)
    {
        var use = method.WaitsForOthers ? MemoryUse.LongLived : MemoryUse.Request;
        var (answer, problem) = request.TryHold(ConnectionMemory.CallBytes, use)
            ? await CallAsync(http, method, request)
            : (State.StoreError.TooManyRequests, null);
        request.Enter(RequestSteps.Sending);
        if (problem is null && answer.Failed)
            problem = answer.Status;
        if (problem is { } status)
        {
            Refuse(http, status);
            return status.StatusCode;
        }

        try
        {
            return await WriteAsync(http, answer, request);
        }
        finally
        {
            answer.Release();
        }
    }

    /// <summary>
    /// Reads the one message and calls the handler while it is still in the pipe's memory. A request takes its client's
    /// turn once it is there: who never ends a request would else keep out all others of the same name.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    async ValueTask<(RpcResult RpcResult, Status? Problem)> CallAsync(
        HttpContext http,
        UnaryMethod method,
        RunningRequest request
    )
    {
        var reader = http.Request.BodyReader;
        PartialRequest? arrival = null;
        try
        {
            while (true)
            {
                if (!reader.TryRead(out var read))
                {
                    arrival ??= new(http, flow.SendTimeout.Time);
                    read = await reader.ReadAsync(arrival.Late);
                }
                var buffer = read.Buffer;
                if (GrpcFrame.TryRead(buffer, messageBytesMax, out var message, out var compressed, out var problem))
                {
                    ValueTask<RpcResult> call = default;
                    TrafficMetrics.ReceivedBytes.Add(buffer.Length);
                    if (compressed && problem is null)
                    {
                        arrival ??= new(http, flow.SendTimeout.Time);
                        (message, problem) = await DecompressAsync(http, message, request, arrival);
                    }
                    request.Take(message);
                    var waitsForLeader = !loop.HasLeader;
                    if (problem is null && !method.WaitsForOthers && !TryAcquire(http, request.Client, message.Length))
                        problem = await WaitAsync(http, request, message.Length);
                    // Longer messages are bounded by their turns, or by the memory for their arrival.
                    request.Hold(method.WaitsForOthers ? message.Length : Math.Min(message.Length, ShortMessageBytes));
                    if (problem is null)
                        problem = Begin(http, method, message, request, out call);

                    reader.AdvanceTo(buffer.End);
                    // It has taken no turn then, and may keep its memory for as long as there is no leader.
                    if (waitsForLeader)
                    {
                        arrival?.Came();
                    }
                    else
                    {
                        arrival?.Dispose();
                        arrival = null;
                    }
                    return problem is null ? (await call, null) : (default, problem);
                }

                if (buffer.Length >= GrpcFrame.PrefixBytes)
                    request.MessageBytes = GrpcFrame.MessageBytes(buffer);
                // Everything counts as looked at, each time. If less were than the last time, Kestrel would take the
                // difference out of the connection's window. It would then end the connection of a client that uses the
                // whole window that it was given.
                reader.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                    return (default, new Status(StatusCode.Internal, "the request ended before its message"));
                arrival ??= new(http, flow.SendTimeout.Time);
                if (request.MessageBytes > ShortMessageBytes && !arrival.IsHeld)
                    await arrival.HoldAsync(flow.Bytes.Requests, request, request.MessageBytes);
            }
        }
        finally
        {
            arrival?.Dispose();
        }
    }

    /// <summary>Before the turn, which costs by the plain length: two kilobytes may become two megabytes. So much
    /// memory is taken before.</summary>
    async ValueTask<(ReadOnlySequence<byte> Message, Status? Problem)> DecompressAsync(
        HttpContext http,
        ReadOnlySequence<byte> message,
        RunningRequest request,
        PartialRequest arrival
    )
    {
        if (http.Request.Headers["grpc-encoding"] != "gzip")
        {
            http.Response.Headers["grpc-accept-encoding"] = "identity,gzip";
            return (default, GrpcFrame.UnknownPacking(http.Request.Headers["grpc-encoding"].ToString()));
        }

        var bytesMax = Math.Min(messageBytesMax, GrpcFrame.GrowthMax * message.Length);
        await arrival.HoldAsync(flow.Bytes.Requests, request, bytesMax);
        try
        {
            return GrpcFrame.Decompress(message, messageBytesMax) is { } plain
                ? (new(plain), null)
                : (default, GrpcFrame.TooLarge(messageBytesMax + 1L, messageBytesMax));
        }
        catch (InvalidDataException exception)
        {
            return (default, Illegible(exception));
        }
    }

    /// <summary>Without a leader requests do not work, they wait: what can be answered all the same must not stand
    /// behind them.</summary>
    bool TryAcquire(HttpContext http, Client client, long bytes)
    {
        if (!loop.HasLeader)
            return true;
        if (!flow.Requests.TryAcquire(client, FlowController.RequestCost(bytes), out var place))
            return false;
        Leave(http, place);
        return true;
    }

    /// <summary>Null once the client's turn has come.</summary>
    async ValueTask<Status?> WaitAsync(HttpContext http, RunningRequest request, long bytes)
    {
        var share = request.Client;
        if (flow.Requests.IsQueueFull(share))
            return StatusMapping.ToStatus(State.StoreError.TooManyRequests);
        var turn = flow.Requests.AcquireAsync(share, FlowController.RequestCost(bytes), http.RequestAborted);
        Leave(http, await request.TakeTurnAsync(turn));
        return null;
    }

    /// <summary>Not before the client has taken the answer, if that is not short: what it leaves lying counts as much
    /// as what it asks for.</summary>
    static void Leave(HttpContext http, FairLimiter.Permit place) =>
        http.Response.OnCompleted(
            static place =>
            {
                ((IDisposable)place).Dispose();
                return Task.CompletedTask;
            },
            place
        );

    /// <summary>In requests: a long one is as much work as several.</summary>
    /// <summary>A request that has not come whole. It is given up when that takes too long.</summary>
    sealed class PartialRequest(HttpContext http, TimeSpan timeout) : IDisposable
    {
        readonly CancellationTokenSource late = new(timeout);
        ClientConnection.PartialRequest counted = ClientConnection.BeginPartialRequest(http);
        FairLimiter.Permit memory;

        public CancellationToken Late => late.Token;

        public bool IsHeld { get; private set; }

        /// <summary>The memory that a long one takes. Its client cannot hurry while it waits for that. What was held
        /// before is given back first: two who hold some and want more would wait for each other.</summary>
        public async ValueTask HoldAsync(FairLimiter arrivals, RunningRequest request, long bytes)
        {
            memory.Dispose();
            memory = default;
            late.CancelAfter(Timeout.InfiniteTimeSpan);
            var turn = arrivals.AcquireAsync(request.Client, bytes, http.RequestAborted);
            (memory, IsHeld) = (await request.TakeTurnAsync(turn), true);
            late.CancelAfter(timeout);
        }

        /// <summary>It is there, and keeps its memory.</summary>
        public void Came()
        {
            counted.Dispose();
            counted = default;
        }

        public void Dispose()
        {
            Came();
            memory.Dispose();
            late.Dispose();
        }
    }

    Status? Begin(
        HttpContext http,
        UnaryMethod method,
        ReadOnlySequence<byte> message,
        RunningRequest request,
        out ValueTask<RpcResult> call
    )
    {
        call = default;
        try
        {
            if (!ClientApiVersion.Admit(http.Request.Headers, isStream: false))
                return StatusMapping.ToStatus(State.StoreError.InvalidClientApiVersion);
            if (http.Request.Headers["hasleader"] == "true" && !loop.ExpectsLeader)
                return StatusMapping.ToStatus(State.StoreError.NoLeader);
            call = method.CallAsync(message, new(http, default, request));
            return null;
        }
        catch (InvalidProtocolBufferException exception)
        {
            return Illegible(exception);
        }
    }

    static Status Illegible(Exception exception) =>
        new(StatusCode.Internal, "grpc: error unmarshalling request: " + exception.Message);

    async ValueTask<StatusCode> WriteAsync(HttpContext http, RpcResult answer, RunningRequest request)
    {
        var size = answer.SizeBytes;
        request.AnswerBytes = size;
        if (size > int.MaxValue)
        {
            var status = new Status(
                StatusCode.ResourceExhausted,
                $"grpc: trying to send message larger than max ({size} vs. {int.MaxValue})"
            );
            Refuse(http, status);
            return status.StatusCode;
        }

        http.Response.ContentType = ContentType;
        var writer = http.Response.BodyWriter;
        WritePrefix(writer, (uint)size);
        await answer.WriteAsync(writer, flow.SendTimeout);
        if (size > ShortAnswerBytes)
            await flow.SendTimeout.FlushAsync(writer);
        TrafficMetrics.SentBytes.Add(size + GrpcFrame.PrefixBytes);
        http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers[StatusName] = "0";
        return StatusCode.OK;
    }

    static void WritePrefix(System.IO.Pipelines.PipeWriter writer, uint length)
    {
        var prefix = writer.GetSpan(GrpcFrame.PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(prefix[1..], length);
        writer.Advance(GrpcFrame.PrefixBytes);
    }

    /// <summary>grpc-message is UTF-8 with everything outside printable ASCII percent-encoded, and '%'
    /// itself.</summary>
    static string PercentEncode(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~') && !text.Contains('%', StringComparison.Ordinal))
            return text;
        var encoded = new System.Text.StringBuilder();
        foreach (var b in System.Text.Encoding.UTF8.GetBytes(text))
            _ = b is >= (byte)' ' and <= (byte)'~' and not (byte)'%'
                ? encoded.Append((char)b)
                : encoded.Append('%').Append(b.ToString("X2"));
        return encoded.ToString();
    }
}
