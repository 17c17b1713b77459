using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Opens watch streams. The first watcher of each stream shows that the member still serves it, and each of the others
/// has its own key.
/// </summary>
sealed class WatchLoad : GrowingLoad
{
    /// <summary>The time after which a connection that the member keeps waiting counts as refused.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    static readonly ByteString SharedKey = ByteString.CopyFromUtf8("shared");

    readonly bool sharesConnection;
    readonly ConcurrentQueue<GrpcChannel> channels = [];
    readonly ConcurrentQueue<IAsyncStreamReader<WatchResponse>> streams = [];

    WatchLoad(MemberProcess member, int watchersPerStream, int concurrency, bool sharesConnection)
        : base(member, watchersPerStream, concurrency) => this.sharesConnection = sharesConnection;

    /// <summary>Streams of 1,000 watchers on one connection.</summary>
    public static WatchLoad Watchers(Target target) =>
        new(target.Leader, 1_000, concurrency: 4, sharesConnection: true);

    /// <summary>Connections with one watcher each, which keeps them from being closed as idle.</summary>
    public static WatchLoad Connections(Target target) =>
        new(target.Leader, 1, concurrency: 8, sharesConnection: false);

    public override async Task FinishAsync(CancellationToken stop)
    {
        await Kv.PutAsync(new() { Key = SharedKey }, cancellationToken: stop);
        foreach (var stream in streams)
            RequireCount(1, (await NextAsync(stream, stop)).Events.Count);
    }

    public override void Dispose()
    {
        foreach (var channel in channels)
            channel.Dispose();
        base.Dispose();
    }

    protected override async Task AddAsync(int first, int count, CancellationToken stop)
    {
        // Disposing of the channel ends the call.
        var call = new Watch.WatchClient(sharesConnection ? Member.Channel : Connect()).Watch(cancellationToken: stop);
        var sending = SendAsync(call.RequestStream, first, count, stop);
        try
        {
            for (var created = 0; created < count; created++)
                await NextAsync(call.ResponseStream, stop);
        }
        finally
        {
            // If sending fails, the responses have the reason.
            await sending.WaitAsync(Patience, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        streams.Enqueue(call.ResponseStream);
    }

    static async Task SendAsync(
        IClientStreamWriter<WatchRequest> requests,
        int first,
        int count,
        CancellationToken stop
    )
    {
        for (var number = first; number < first + count; number++)
        {
            var key = number == first ? SharedKey : ByteString.CopyFrom(ReusableDataset.KeyOf(number));
            requests.WriteOptions = number < first + count - 1 ? new(WriteFlags.BufferHint) : WriteOptions.Default;
            await requests.WriteAsync(new() { CreateRequest = new() { Key = key } }, stop);
        }
    }

    static async Task<WatchResponse> NextAsync(IAsyncStreamReader<WatchResponse> stream, CancellationToken stop)
    {
        if (!await stream.MoveNext(stop))
            throw new RpcException(new(StatusCode.Aborted, "the watch stream has ended"));
        return stream.Current.Canceled
            ? throw new RpcException(new(StatusCode.Aborted, stream.Current.CancelReason))
            : stream.Current;
    }

    GrpcChannel Connect()
    {
        var handler = Member.NewHandler();
        handler.ConnectTimeout = Patience;
        var channel = GrpcChannel.ForAddress(
            Member.ClientUrl,
            new() { HttpHandler = handler, DisposeHttpClient = true }
        );
        channels.Enqueue(channel);
        return channel;
    }
}
