using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using LocalCluster;

namespace EndToEnd.Tests;

/// <summary>Sends requests from one loopback address as fast as it can, until its token is canceled. It discards
/// responses without parsing them and tolerates every error.</summary>
sealed class GreedyClient : IDisposable
{
    /// <summary>After an error, so that rejected requests do not take all of the CPU from the members.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    readonly GrpcChannel channel;
    readonly CallInvoker invoker;
    readonly ConcurrentDictionary<string, int> outcomes;
    readonly CancellationToken ended;

    /// <param name="outcomes">Counts the responses by their status.</param>
    public GreedyClient(
        MemberProcess member,
        IPAddress source,
        ConcurrentDictionary<string, int> outcomes,
        CancellationToken ended
    )
    {
        (this.outcomes, this.ended) = (outcomes, ended);
        var handler = new SocketsHttpHandler
        {
            EnableMultipleHttp2Connections = true,
            ConnectCallback = (context, token) => ConnectAsync(source, context.DnsEndPoint, token),
        };
        channel = GrpcChannel.ForAddress(
            member.ClientUrl,
            new()
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
            }
        );
        invoker = channel.CreateCallInvoker();
    }

    /// <summary>Keeps so many calls in flight. Each gets the next number.</summary>
    public Task RepeatAsync(int concurrency, Func<int, Task> call)
    {
        var count = 0;
        return Task.WhenAll(
            Enumerable
                .Range(0, concurrency)
                .Select(async _ =>
                {
                    await Task.Yield();
                    while (!ended.IsCancellationRequested)
                        await call(Interlocked.Increment(ref count));
                })
        );
    }

    /// <param name="path">Such as "KV/Put".</param>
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
            if (!ended.IsCancellationRequested)
                Count(error.Status.DebugException is null ? error.Status.Detail : "connection failed");
            await Task.Delay(Pause, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Opens a call, sends the requests, and keeps it open until the end.</summary>
    /// <param name="reads">False: it never reads a response.</param>
    public async Task HoldAsync(string path, IEnumerable<IMessage> requests, bool reads)
    {
        try
        {
            using var call = invoker.AsyncDuplexStreamingCall(
                MethodOf(MethodType.DuplexStreaming, path),
                null,
                Options
            );
            await Task.WhenAll(SendAsync(call.RequestStream, requests), reads ? DrainAsync(call.ResponseStream) : Rest);
        }
        catch (Exception error)
            when (error is RpcException or OperationCanceledException or InvalidOperationException or IOException)
        {
            await Rest.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => channel.Dispose();

    CallOptions Options => new(cancellationToken: ended);

    Task Rest => Task.Delay(Timeout.Infinite, ended);

    void Count(string outcome) => outcomes.AddOrUpdate(outcome, 1, (_, count) => count + 1);

    static async Task SendAsync(IClientStreamWriter<IMessage> stream, IEnumerable<IMessage> requests)
    {
        foreach (var request in requests)
            await stream.WriteAsync(request);
        await stream.CompleteAsync();
    }

    async Task DrainAsync(IAsyncStreamReader<string> responses)
    {
        while (await responses.MoveNext(ended)) { }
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

    static async ValueTask<Stream> ConnectAsync(IPAddress source, EndPoint target, CancellationToken token)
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
