using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Frozen;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.State;

namespace Store.Server;

/// <summary>
/// What a client sends to a method that Grpc.AspNetCore serves, message by message. That reads before anybody is asked
/// for a login, unpacks without a bound, and keeps the fields that nobody knows. An empty group is two bytes, and takes
/// 130 where it is kept: two kilobytes in gzip would take more than a hundred megabytes.
/// </summary>
/// <remarks>
/// Anybody can open very many streams. Each counts as a request that is arriving until its first message is whole and,
/// where clients have to log in, its caller has. A stream may be silent for as long as it likes: an agent's waits for
/// questions. A message that has begun must come.
/// </remarks>
sealed class StreamRequests : PipeReader, IRequestBodyPipeFeature
{
    static readonly FrozenDictionary<string, CallKind> Methods = EtcdServices
        .WithHealth.Concat([
            Protocol.Backup.Backup.Descriptor,
            Protocol.History.HistoryService.Descriptor,
            Grpc.Reflection.V1.ServerReflection.Descriptor,
            Grpc.Reflection.V1Alpha.ServerReflection.Descriptor,
        ])
        .SelectMany(service => service.Methods)
        .ToFrozenDictionary(
            method => $"/{method.Service.FullName}/{method.Name}",
            method => new CallKind(
                method.InputType.Parser.WithDiscardUnknownFields(true),
                !method.IsClientStreaming,
                method.IsClientStreaming || method.IsServerStreaming
            ),
            StringComparer.Ordinal
        );

    readonly Lock gate = new();
    readonly HttpContext http;
    readonly PipeReader inner;
    readonly MessageParser parser;
    readonly bool hasOneRequest;
    readonly int messageBytesMax;
    readonly TimeSpan timeout;
    readonly ClientLimiter arrivals;
    readonly ClientConnection.PartialRequest arrival;
    readonly CancellationToken ended;

    /// <summary>The last read, perhaps under way.</summary>
    Task reading = Task.CompletedTask;
    bool isWhole,
        isLetIn,
        isCounted = true,
        hasEnded;

    /// <summary>Of a long message. The service may hold the one request of a call for as long as that waits.</summary>
    FairLimiter.Permit memory;

    /// <summary>What Grpc.AspNetCore has yet to take, as a frame of its own.</summary>
    ReadOnlySequence<byte> message;

    StreamRequests(
        HttpContext http,
        CallKind method,
        bool isLetIn,
        int messageBytesMax,
        FlowController flow,
        CancellationToken ended
    )
    {
        (this.http, this.isLetIn, this.messageBytesMax, this.ended) = (http, isLetIn, messageBytesMax, ended);
        (parser, hasOneRequest, _) = method;
        (timeout, arrivals) = (flow.SendTimeout.Time, flow.Bytes.Requests.For(http));
        (inner, arrival) = (http.Request.BodyReader, ClientConnection.BeginPartialRequest(http));
    }

    public PipeReader Reader => this;

    /// <param name="isOpen">Nobody has to log in.</param>
    public static async Task ServeAsync(
        HttpContext http,
        RequestDelegate next,
        bool isOpen,
        int messageBytesMax,
        FlowController flow
    )
    {
        // Routing would take a method's name in any case, and serve what nobody here has looked at.
        if (!Methods.TryGetValue(http.Request.Path.Value!, out var method))
        {
            UnknownRequests.RefuseMethod(http);
            return;
        }

        // The first stream of a connection counts for its address: its login was not looked at yet.
        var (account, bytes) = (ConnectionMemory.Of(http), BytesOf(http.Request));
        if (account?.TryAdd(bytes, method.Stays ? MemoryUse.LongLived : MemoryUse.Request) == false)
        {
            UnaryEndpoint.Refuse(http, StatusMapping.ToStatus(StoreError.TooManyRequests));
            return;
        }

        // Behind the gateway the connection's own request counts already.
        var use = InProcessCall.Is(http) ? null : http.Features.Get<ClientConnection>()?.Use;
        use?.Begin();
        using var ending = new CancellationTokenSource();
        var requests = new StreamRequests(http, method, isOpen, messageBytesMax, flow, ending.Token);
        http.Features.Set<IRequestBodyPipeFeature>(requests);
        try
        {
            await next(http);
        }
        finally
        {
            await requests.EndAsync(ending);
            use?.End();
            account?.Add(-bytes);
        }
    }

    /// <summary>The memory of an open stream, whose headers stay as strings.</summary>
    static long BytesOf(HttpRequest request) =>
        ConnectionMemory.CallBytes * 3 / 2
        + request.Headers.Sum(header => sizeof(char) * (header.Key.Length + header.Value.Sum(v => v?.Length ?? 0)));

    /// <summary>The caller of a request, if that is a stream, may go on.</summary>
    public static void LetIn(HttpContext http, Credentials who)
    {
        if (!who.IsNobody && http.Features.Get<IRequestBodyPipeFeature>() is StreamRequests requests)
            requests.Pass(ref requests.isLetIn);
    }

    /// <exception cref="RpcException">The client has sent what is no such message, in the words of etcd's
    /// gRPC.</exception>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (!message.IsEmpty)
            return new(new ReadResult(message, isCanceled: false, isCompleted: false));
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(hasEnded, this);
            var next = ReadMessageAsync(cancellationToken);
            reading = next;
            return new(next);
        }
    }

    async Task<ReadResult> ReadMessageAsync(CancellationToken cancellationToken)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ended);
        // Its end must come, too: nobody is asked for a login before.
        if (hasOneRequest)
            late.CancelAfter(timeout);
        try
        {
            return await NextAsync(late);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            if (!cancellationToken.IsCancellationRequested)
                lock (gate)
                    if (!hasEnded)
                        http.Abort();
            if (!hasOneRequest)
                throw;
            // Grpc.AspNetCore would count anything else as a fault of ours.
            throw new RpcException(new(StatusCode.Cancelled, "context canceled"));
        }
    }

    /// <summary>Nobody asks this: Grpc.AspNetCore waits for each message.</summary>
    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (message.IsEmpty)
        {
            lock (gate)
                if (!hasEnded)
                    inner.AdvanceTo(consumed, examined);
        }
        else
        {
            message = message.Slice(consumed);
            // An empty one would keep its memory for as long as the stream is idle.
            if (message.IsEmpty)
                message = default;
        }
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    /// <summary>The next message, or the end. Grpc.AspNetCore has words for an end within a message.</summary>
    async ValueTask<ReadResult> NextAsync(CancellationTokenSource late)
    {
        var read = await inner.ReadAsync(late.Token);
        for (var needed = -1L; !IsEnough(read); read = await inner.ReadAsync(late.Token))
        {
            long length = read.Buffer.Length < GrpcFrame.PrefixBytes ? 0 : GrpcFrame.MessageBytes(read.Buffer);
            // All of it counts as looked at, each time: see UnaryEndpoint.
            inner.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (length > needed)
                await HoldAsync(needed = length, late);
        }
        if (
            read.IsCanceled
            || !GrpcFrame.TryRead(read.Buffer, messageBytesMax, out var content, out var isPacked, out var problem)
        )
            return read;

        var end = read.Buffer.GetPosition(GrpcFrame.PrefixBytes + content.Length);
        try
        {
            if (problem is { } status)
                throw new RpcException(status);
            if (isPacked)
                content = await UnpackAsync(content, late);
            message = new(Frame(parser.ParseFrom(content)));
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or InvalidDataException)
        {
            throw new RpcException(
                new(StatusCode.Internal, "grpc: failed to unmarshal the received message: " + exception.Message)
            );
        }
        finally
        {
            inner.AdvanceTo(end);
        }
        if (!hasOneRequest || message.Length <= UnaryEndpoint.ShortMessageBytes)
            Hold(default);
        Pass(ref isWhole);
        return new(message, isCanceled: false, isCompleted: false);
    }

    /// <summary>A whole message, one that is refused whatever comes, or no more.</summary>
    bool IsEnough(in ReadResult read) =>
        read.IsCanceled
        || read.IsCompleted
        || read.Buffer.IsEmpty
        || GrpcFrame.TryRead(read.Buffer, messageBytesMax, out _, out _, out _);

    async ValueTask<ReadOnlySequence<byte>> UnpackAsync(ReadOnlySequence<byte> packed, CancellationTokenSource late)
    {
        var encoding = http.Request.Headers["grpc-encoding"].ToString();
        if (encoding != "gzip")
            throw new RpcException(GrpcFrame.UnknownPacking(encoding));
        await HoldAsync(Math.Min(messageBytesMax, GrpcFrame.GrowthMax * packed.Length), late);
        return GrpcFrame.Decompress(packed, messageBytesMax) is { } plain
            ? new ReadOnlySequence<byte>(plain)
            : throw new RpcException(GrpcFrame.TooLarge(messageBytesMax + 1L, messageBytesMax));
    }

    static byte[] Frame(IMessage message)
    {
        var size = message.CalculateSize();
        var frame = new byte[GrpcFrame.PrefixBytes + size];
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(1), (uint)size);
        message.WriteTo(frame.AsSpan(GrpcFrame.PrefixBytes));
        return frame;
    }

    /// <summary>Takes the memory that a long message needs. Its client cannot hurry while it waits for that; then the
    /// rest must come. What was held before is given back first: two who hold some and want more would wait for each
    /// other.</summary>
    async ValueTask HoldAsync(long bytes, CancellationTokenSource late)
    {
        Hold(default);
        if (bytes > UnaryEndpoint.ShortMessageBytes)
        {
            late.CancelAfter(Timeout.InfiniteTimeSpan);
            using var gone = CancellationTokenSource.CreateLinkedTokenSource(late.Token, http.RequestAborted);
            Hold(await arrivals.AcquireAsync(gone.Token, bytes));
        }
        late.CancelAfter(timeout);
    }

    /// <summary>In place of what was held before.</summary>
    void Hold(FairLimiter.Permit lease)
    {
        memory.Dispose();
        memory = lease;
    }

    /// <summary>The second of the two ends the counting.</summary>
    void Pass(ref bool condition)
    {
        lock (gate)
        {
            condition = true;
            if (isWhole && isLetIn)
                Uncount();
        }
    }

    /// <summary>Kestrel gives the reader to the connection's next call. A read that outlasted this one would take what
    /// belongs to that.</summary>
    async Task EndAsync(CancellationTokenSource ending)
    {
        lock (gate)
        {
            hasEnded = true;
            Uncount();
        }
        await ending.CancelAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Hold(default);
    }

    void Uncount()
    {
        if (isCounted)
            arrival.Dispose();
        isCounted = false;
    }

    /// <param name="Stays">It may last for as long as its client likes.</param>
    readonly record struct CallKind(MessageParser Parser, bool HasOneRequest, bool Stays);
}
