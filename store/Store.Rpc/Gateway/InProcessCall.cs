using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Net.Connections;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Rpc.Gateway;

/// <summary>
/// Represents an in-process gRPC call that the gateway makes. The call is a synthetic HTTP request that uses pipes for
/// the request and response bodies. It passes through the same transport and pipeline as a network call, so the gateway
/// cannot bypass any stage.
/// </summary>
sealed class InProcessCall
    : IHttpResponseBodyFeature,
        IRequestBodyPipeFeature,
        IHttpResponseTrailersFeature,
        IHttpRequestLifetimeFeature,
        IAsyncDisposable
{
    readonly HttpContext outer;
    readonly RpcCall call;
    readonly InnerResponse response = new();
    readonly CancellationTokenSource aborted;

    // Both pipes apply backpressure. A message that exceeds a pipe's threshold is written in full, and the next write
    // waits.
    readonly Pipe requests;
    readonly Pipe responses;
    readonly Task running;

    /// <summary>Starts the call.</summary>
    public InProcessCall(HttpContext outer, GrpcEndpoint grpc, RpcMethod method)
    {
        this.outer = outer;
        var charged = new PipeOptions(outer.Features.Get<ClientConnection>()?.Memory, useSynchronizationContext: false);
        requests = new Pipe(charged);
        responses = new Pipe(charged);
        aborted = CancellationTokenSource.CreateLinkedTokenSource(outer.RequestAborted);
        call = new(new DefaultHttpContext(CreateFeatures(outer)), method) { IsViaGateway = true };
        AuditedCall.From(outer)?.IsForwarded = true;
        PopulateRequest(call.Http.Request, outer.Request);
        running = RunAsync(grpc);
    }

    /// <summary>Sends one message, which is not retained while the task runs.</summary>
    public ValueTask<FlushResult> WriteAsync(IMessage request)
    {
        GrpcFrame.WritePrefix(requests.Writer, request.CalculateSize());
        request.WriteTo((IBufferWriter<byte>)requests.Writer);
        return requests.Writer.FlushAsync();
    }

    public ValueTask EndRequestsAsync() => requests.Writer.CompleteAsync();

    /// <summary>
    /// Reads the next response. Returns <c>null</c> at the end of the call, after which <see cref="GetStatusAsync"/>
    /// returns the outcome.
    /// </summary>
    public async ValueTask<IMessage?> ReadAsync()
    {
        while (true)
        {
            var read = await responses.Reader.ReadAsync();
            var buffer = read.Buffer;
            if (GrpcFrame.PayloadBytes(buffer) is { } size && buffer.Length >= GrpcFrame.PrefixBytes + size)
            {
                var payload = buffer.Slice(GrpcFrame.PrefixBytes, size);
                var message = call.Method.Descriptor.OutputType.Parser.ParseFrom(payload);
                responses.Reader.AdvanceTo(payload.End);
                return message;
            }

            responses.Reader.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
                return null;
        }
    }

    /// <summary>
    /// Returns the size of the next response in bytes without consuming it, or <c>null</c> at the end of the call.
    /// </summary>
    public async ValueTask<long?> PeekSizeAsync()
    {
        while (true)
        {
            var read = await responses.Reader.ReadAsync();
            var size = GrpcFrame.PayloadBytes(read.Buffer);
            responses.Reader.AdvanceTo(read.Buffer.Start, size is null ? read.Buffer.End : read.Buffer.Start);
            if (size is not null || read.IsCompleted)
                return size;
        }
    }

    /// <summary>
    /// Forwards the next response incrementally as it arrives. Returns <c>false</c> if the service stopped in the
    /// middle of the message.
    /// </summary>
    public async ValueTask<bool> CopyAsync(LargeResponse response, CancellationToken cancellationToken)
    {
        var read = await responses.Reader.ReadAsync(cancellationToken);
        responses.Reader.AdvanceTo(read.Buffer.GetPosition(GrpcFrame.PrefixBytes));
        response.Begin();
        while (!response.IsComplete)
        {
            read = await responses.Reader.ReadAsync(cancellationToken);
            var rest = await response.ConvertAsync(read.Buffer, cancellationToken);
            responses.Reader.AdvanceTo(rest.Start, read.Buffer.End);
            if (read.IsCompleted && !response.IsComplete)
                return false;
        }

        await response.EndAsync(cancellationToken);
        return true;
    }

    /// <summary>Waits for the call to complete and returns its status.</summary>
    public async Task<Status> GetStatusAsync()
    {
        await running;
        return call.Status;
    }

    /// <summary>Aborts the call as if the client had disconnected.</summary>
    public void Abort() => aborted.Cancel();

    public async ValueTask DisposeAsync()
    {
        Abort();
        await requests.Writer.CompleteAsync();
        await responses.Reader.CompleteAsync();
        await running;
        await response.CompleteAsync();
        aborted.Dispose();
    }

    /// <summary>Defers the completion callbacks until the gateway has forwarded the response to its client.</summary>
    sealed class InnerResponse : HttpResponseFeature
    {
        readonly List<(Func<object, Task> Callback, object State)> callbacks = [];

        public override void OnCompleted(Func<object, Task> callback, object state) => callbacks.Add((callback, state));

        public async ValueTask CompleteAsync()
        {
            foreach (var (callback, state) in callbacks)
                await callback(state);
        }
    }

    async Task RunAsync(GrpcEndpoint grpc)
    {
        try
        {
            await grpc.ServeAsync(call);
        }
        catch (Exception) when (aborted.IsCancellationRequested)
        {
            // The caller has aborted the call.
        }
        finally
        {
            await responses.Writer.CompleteAsync();
            await requests.Reader.CompleteAsync();
        }
    }

    FeatureCollection CreateFeatures(HttpContext outer)
    {
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature());
        features.Set<IHttpResponseFeature>(response);
        features.Set(outer.Features.Get<ClientConnection>());
        features.Set(outer.Features.Get<ConnectionOrigin>());
        features.Set<IServiceProvidersFeature>(new ServiceProvidersFeature { RequestServices = outer.RequestServices });
        features.Set<IHttpConnectionFeature>(outer.Features.Get<IHttpConnectionFeature>());
        features.Set<IHttpResponseBodyFeature>(this);
        features.Set<IRequestBodyPipeFeature>(this);
        features.Set<IHttpResponseTrailersFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        return features;
    }

    /// <summary>
    /// Populates the gRPC request. As in grpc-gateway, the metadata consists of the <c>Authorization</c> header and all
    /// headers that start with <c>Grpc-Metadata-</c>. As in etcd, the client certificate does not identify a user for
    /// gateway calls.
    /// </summary>
    void PopulateRequest(HttpRequest request, HttpRequest outer)
    {
        const string Metadata = "Grpc-Metadata-";
        request.Method = HttpMethods.Post;
        request.Protocol = HttpProtocol.Http2;
        request.Scheme = outer.Scheme;
        request.Headers.Host = outer.Headers.Host;
        request.Path = call.Method.Path;
        foreach (var (name, value) in outer.Headers)
        {
            if (name.StartsWith(Metadata, StringComparison.OrdinalIgnoreCase) && name.Length > Metadata.Length)
                request.Headers[name[Metadata.Length..].ToLowerInvariant()] = value;
        }

        // Forward an empty header too, because etcd treats it as an invalid token.
        if (outer.Headers.Authorization is [var token, ..])
            request.Headers.Authorization = token ?? "";
        // Set these headers last, so that a forwarded header cannot overwrite them. The request must always be checked
        // and audited as a gRPC call.
        request.ContentType = GrpcHeaders.ContentType;
        request.Headers.TE = "trailers";
    }

    PipeReader IRequestBodyPipeFeature.Reader => requests.Reader;

    Stream IHttpResponseBodyFeature.Stream => responses.Writer.AsStream();

    PipeWriter IHttpResponseBodyFeature.Writer => responses.Writer;

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    CancellationToken IHttpRequestLifetimeFeature.RequestAborted
    {
        get => aborted.Token;
        set =>
            throw new NotSupportedException(
                "the cancellation token of an in-process call is bound to its HTTP request and cannot be replaced"
            );
    }

    /// <summary>The call keeps its permits until the outer request ends, so the member must abort that one.</summary>
    void IHttpRequestLifetimeFeature.Abort()
    {
        if (!aborted.IsCancellationRequested)
            outer.Abort();
    }

    void IHttpResponseBodyFeature.DisableBuffering() { }

    Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHttpResponseBodyFeature.CompleteAsync() => responses.Writer.CompleteAsync().AsTask();

    Task IHttpResponseBodyFeature.SendFileAsync(
        string path,
        long offset,
        long? count,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException("gRPC responses do not support sending files");
}
