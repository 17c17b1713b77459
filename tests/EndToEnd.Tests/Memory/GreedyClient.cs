using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace EndToEnd.Tests;

/// <summary>Sends requests from one loopback address as fast as it can, until its token is canceled. It discards
/// responses without parsing them and tolerates every error.</summary>
sealed class GreedyClient : IDisposable
{
    /// <summary>The delay after an error, which keeps rejected requests from starving the members of CPU.</summary>
    static readonly TimeSpan ErrorDelay = TimeSpan.FromMilliseconds(100);

    readonly GrpcChannel channel;
    readonly CallInvoker invoker;
    readonly ConcurrentDictionary<string, int> outcomes;
    readonly CancellationToken cancellationToken;

    /// <param name="outcomes">The response counts by status, which this client updates.</param>
    public GreedyClient(
        MemberProcess member,
        IPAddress source,
        ConcurrentDictionary<string, int> outcomes,
        CancellationToken cancellationToken
    )
    {
        (this.outcomes, this.cancellationToken) = (outcomes, cancellationToken);
        channel = Connect(member, source);
        invoker = channel.CreateCallInvoker();
    }

    /// <summary>Opens a channel from an address, by which the member tells its clients apart.</summary>
    public static GrpcChannel Connect(MemberProcess member, IPAddress source)
    {
        var handler = new SocketsHttpHandler
        {
            EnableMultipleHttp2Connections = true,
            ConnectCallback = (context, token) => ConnectAsync(source, context.DnsEndPoint, token),
        };
        return GrpcChannel.ForAddress(
            member.ClientUrl,
            new()
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
            }
        );
    }

    /// <summary>Keeps the given number of calls in flight. Each call receives the next sequence number.</summary>
    public Task RepeatAsync(int concurrency, Func<int, Task> call)
    {
        var count = 0;
        return Task.WhenAll(
            Enumerable
                .Range(0, concurrency)
                .Select(async _ =>
                {
                    await Task.Yield();
                    while (!cancellationToken.IsCancellationRequested)
                        await call(Interlocked.Increment(ref count));
                })
        );
    }

    /// <param name="path">The service and method, such as "KV/Put".</param>
    public async Task CallAsync(string path, IMessage request)
    {
        try
        {
            using var call = invoker.AsyncUnaryCall(MethodOf(MethodType.Unary, path), null, Options, request);
            await call;
            Count("OK");
        }
        catch (RpcException error)
        {
            if (!cancellationToken.IsCancellationRequested)
                Count(error.Status.DebugException is null ? error.Status.Detail : "connection failed");
            await Task.Delay(ErrorDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Opens a call, sends the requests, and keeps the call open until the client is canceled.</summary>
    /// <param name="reads">Whether to read the responses.</param>
    public async Task HoldAsync(string path, IEnumerable<IMessage> requests, bool reads)
    {
        try
        {
            using var call = invoker.AsyncDuplexStreamingCall(
                MethodOf(MethodType.DuplexStreaming, path),
                null,
                Options
            );
            await Task.WhenAll(
                SendAsync(call.RequestStream, requests),
                reads ? DrainAsync(call.ResponseStream) : UntilCanceled
            );
        }
        catch (Exception error)
            when (error is RpcException or OperationCanceledException or InvalidOperationException or IOException)
        {
            await UntilCanceled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => channel.Dispose();

    CallOptions Options => new(cancellationToken: cancellationToken);

    Task UntilCanceled => Task.Delay(Timeout.Infinite, cancellationToken);

    void Count(string outcome) => outcomes.AddOrUpdate(outcome, 1, (_, count) => count + 1);

    static async Task SendAsync(IClientStreamWriter<IMessage> stream, IEnumerable<IMessage> requests)
    {
        foreach (var request in requests)
            await stream.WriteAsync(request);
        await stream.CompleteAsync();
    }

    async Task DrainAsync(IAsyncStreamReader<string> responses)
    {
        while (await responses.MoveNext(cancellationToken)) { }
    }

    static Method<IMessage, string> MethodOf(MethodType type, string path) =>
        new(
            type,
            "etcdserverpb." + path.Split('/')[0],
            path.Split('/')[1],
            new(Serialize, _ => throw new NotSupportedException()),
            new((_, _) => throw new NotSupportedException(), _ => "")
        );

    static void Serialize(IMessage message, SerializationContext context)
    {
        context.SetPayloadLength(message.CalculateSize());
        message.WriteTo(context.GetBufferWriter());
        context.Complete();
    }

    public static async ValueTask<Stream> ConnectAsync(IPAddress source, EndPoint target, CancellationToken token)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(target, token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
