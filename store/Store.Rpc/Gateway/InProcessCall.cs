using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Rpc.Gateway;

/// <summary>
/// A gRPC call from the gateway to this process, on a synthetic HTTP request whose bodies are two pipes. It takes the
/// same transport and pipeline as a call from the network, so the gateway cannot bypass a stage.
/// </summary>
sealed class InProcessCall
    : IHttpResponseBodyFeature,
        IRequestBodyPipeFeature,
        IHttpResponseTrailersFeature,
        IHttpRequestLifetimeFeature,
        IAsyncDisposable
{
    readonly RpcCall call;
    readonly InnerResponse response = new();
    readonly CancellationTokenSource aborted;

    // Both wait for their readers. A message that is larger than their bounds goes in whole: the next one waits then.
    readonly Pipe requests = new(new PipeOptions(useSynchronizationContext: false));
    readonly Pipe responses = new(new PipeOptions(useSynchronizationContext: false));
    readonly Task running;

    /// <summary>Starts the call.</summary>
    public InProcessCall(HttpContext outer, GrpcEndpoint grpc, RpcMethod method)
    {
        aborted = CancellationTokenSource.CreateLinkedTokenSource(outer.RequestAborted);
        call = new(new DefaultHttpContext(Features(outer)), method) { IsViaGateway = true };
        AuditedCall.Of(outer)?.IsPassedOn = true;
        Address(call.Http.Request, outer.Request);
        running = RunAsync(grpc);
    }

    /// <summary>Sends one message.</summary>
    public async ValueTask WriteAsync(IMessage request)
    {
        GrpcFrame.WritePrefix(requests.Writer, request.CalculateSize());
        request.WriteTo((IBufferWriter<byte>)requests.Writer);
        await requests.Writer.FlushAsync();
    }

    public ValueTask EndRequestsAsync() => requests.Writer.CompleteAsync();

    /// <summary>Null when no more comes; then <see cref="StatusAsync"/> says why.</summary>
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

    /// <summary>The bytes of the next message; null when no more comes.</summary>
    public async ValueTask<long?> SizeAsync()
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

    /// <summary>Hands the next message on while it comes. False when the service has broken off.</summary>
    public async ValueTask<bool> CopyAsync(LargeResponse response, CancellationToken cancellationToken)
    {
        var read = await responses.Reader.ReadAsync(cancellationToken);
        responses.Reader.AdvanceTo(read.Buffer.GetPosition(GrpcFrame.PrefixBytes));
        response.Begin();
        while (!response.IsComplete)
        {
            read = await responses.Reader.ReadAsync(cancellationToken);
            var rest = await response.TakeAsync(read.Buffer, cancellationToken);
            responses.Reader.AdvanceTo(rest.Start, read.Buffer.End);
            if (read.IsCompleted && !response.IsComplete)
                return false;
        }

        await response.EndAsync(cancellationToken);
        return true;
    }

    /// <summary>When the call has ended.</summary>
    public async Task<Status> StatusAsync()
    {
        await running;
        return call.Status;
    }

    /// <summary>As a client that has gone.</summary>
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

    /// <summary>Complete when whoever made the call has passed the answer on.</summary>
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
            // Whoever asked has gone.
        }
        finally
        {
            await responses.Writer.CompleteAsync();
            await requests.Reader.CompleteAsync();
        }
    }

    FeatureCollection Features(HttpContext outer)
    {
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature());
        features.Set<IHttpResponseFeature>(response);
        features.Set(outer.Features.Get<ClientConnection>());
        features.Set<IServiceProvidersFeature>(new ServiceProvidersFeature { RequestServices = outer.RequestServices });
        features.Set<IHttpConnectionFeature>(outer.Features.Get<IHttpConnectionFeature>());
        features.Set<IHttpResponseBodyFeature>(this);
        features.Set<IRequestBodyPipeFeature>(this);
        features.Set<IHttpResponseTrailersFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        return features;
    }

    /// <summary>
    /// Metadata comes from headers as grpc-gateway takes them: `Authorization` by its name and whatever starts with
    /// `Grpc-Metadata-`. A certificate does not come along: to etcd the gateway is nobody's certificate either.
    /// </summary>
    void Address(HttpRequest request, HttpRequest outer)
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

        // Also an empty one: to etcd that is a token, and a wrong one.
        if (outer.Headers.Authorization is [var token, ..])
            request.Headers.Authorization = token ?? "";
        // Last: whatever the headers say, this is a call of gRPC, and checked and told as one.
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
        set => throw new NotSupportedException("a call inside the process ends with the request that it is made for");
    }

    void IHttpResponseBodyFeature.DisableBuffering() { }

    Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHttpResponseBodyFeature.CompleteAsync() => responses.Writer.CompleteAsync().AsTask();

    Task IHttpResponseBodyFeature.SendFileAsync(
        string path,
        long offset,
        long? count,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException("gRPC sends no files");
}
