using System.Net.Security;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Store.Protocol.V3lockpb;

namespace Chaos.Tests;

/// <summary>Connects one user to one member, and records every call in the history. It never retries.</summary>
sealed class Connection(
    string url,
    Func<string> member,
    string user,
    SslClientAuthenticationOptions tls,
    History history
) : IDisposable
{
    /// <summary>Longer than a failover, so that requests that the server retries are acknowledged.</summary>
    static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(3);

    static readonly Dictionary<MessageDescriptor, Method<IMessage, IMessage>> Methods = new[]
    {
        RpcReflection.Descriptor,
        LockReflection.Descriptor,
        HistoryReflection.Descriptor,
        TenantReflection.Descriptor,
        Store.Protocol.Upgrades.UpgradeReflection.Descriptor,
    }
        .SelectMany(file => file.Services)
        .SelectMany(service => service.Methods)
        .DistinctBy(method => method.InputType)
        .ToDictionary(method => method.InputType, Bind);

    static readonly Method<IMessage, IMessage> RangeStream = Bind(KV.Descriptor.FindMethodByName("RangeStream"));

    // With an HttpClient, the channel has no reconnect backoff, so it reaches a member in its first millisecond.
    readonly GrpcChannel channel = GrpcChannel.ForAddress(
        url,
        new()
        {
            HttpClient = new(new SocketsHttpHandler { SslOptions = tls, UseProxy = false })
            {
                Timeout = Timeout.InfiniteTimeSpan,
            },
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        }
    );

    /// <summary>Calls the method that takes this type of request. Of a stream, it keeps the last response.</summary>
    /// <param name="isStreamed">Whether to read a range with RangeStream, and to join its chunks.</param>
    public async Task<Call> CallAsync(IMessage request, TimeSpan? timeout = null, bool isStreamed = false)
    {
        var method = isStreamed ? RangeStream : Methods[request.Descriptor];
        var start = history.Now;
        var (response, status) = await SendAsync(method, request, timeout ?? DefaultTimeout);
        var call = new Call(user, member(), request, response)
        {
            Start = start,
            End = history.Now,
            Status = new(status.StatusCode, status.Detail),
            IsStreamed = isStreamed,
            WasSent =
                status.DebugException
                    is not HttpRequestException
                    {
                        HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError,
                    },
        };
        history.Calls.Enqueue(call);
        return call;
    }

    /// <summary>Watches until the time has passed, the watch is canceled or the stream fails.</summary>
    /// <param name="onResponse">Returns whether to request a progress notification.</param>
    /// <param name="requiresLeader">Whether the watch ends if the member has no leader, as kube-apiserver's do.</param>
    public async Task WatchAsync(
        WatchCreateRequest request,
        TimeSpan duration,
        Func<WatchResponse, bool> onResponse,
        bool requiresLeader = false
    )
    {
        var record = new WatchRecord(user, request, history.Now);
        history.Watches.Enqueue(record);
        using var end = new CancellationTokenSource(duration);
        Metadata headers = requiresLeader ? [new("hasleader", "true")] : [];
        using var stream = new Watch.WatchClient(channel).Watch(headers, cancellationToken: end.Token);
        try
        {
            await stream.RequestStream.WriteAsync(new() { CreateRequest = request }, end.Token);
            await foreach (var response in stream.ResponseStream.ReadAllAsync(end.Token))
            {
                record.Responses.Add(
                    new(user, member(), request, response) { Start = record.Start, End = history.Now }
                );
                var wantsProgress = onResponse(response);
                if (response.Canceled)
                    return;
                if (wantsProgress)
                    await stream.RequestStream.WriteAsync(new() { ProgressRequest = new() }, end.Token);
            }
        }
        catch (Exception e)
            when (e is RpcException or OperationCanceledException or IOException or HttpRequestException)
        {
            // A watch can end at any time, and its client then resumes it.
        }
    }

    public void Dispose() => channel.Dispose();

    /// <summary>On the wire, every method with one request looks like a server stream.</summary>
    static Method<IMessage, IMessage> Bind(MethodDescriptor method)
    {
        var marshaller = Marshallers.Create<IMessage>(
            message => message.ToByteArray(),
            method.OutputType.Parser.ParseFrom
        );
        return new(MethodType.ServerStreaming, method.Service.FullName, method.Name, marshaller, marshaller);
    }

    static RangeResponse Merge(List<IMessage> responses)
    {
        var whole = new RangeResponse();
        foreach (var chunk in responses.Cast<RangeStreamResponse>())
            whole.MergeFrom(chunk.RangeResponse);
        return whole;
    }

    async Task<(IMessage?, Status)> SendAsync(Method<IMessage, IMessage> method, IMessage request, TimeSpan timeout)
    {
        var options = new CallOptions(deadline: DateTime.UtcNow + timeout);
        using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(method, null, options, request);
        try
        {
            return await call.ResponseStream.ReadAllAsync().ToListAsync() is [_, ..] responses
                ? (responses is [RangeStreamResponse, ..] ? Merge(responses) : responses[^1], Status.DefaultSuccess)
                : (null, new(StatusCode.Unknown, "The stream ended without a response."));
        }
        catch (RpcException e)
        {
            return (null, e.Status);
        }
    }
}
