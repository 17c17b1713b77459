using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Testing.State;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Responses that a client never reads. Each pins a version of the index, which shares nothing with the next version
/// once all keys have been rewritten.
/// </summary>
sealed class UnreadResponseClass(MemberProcess member, IPAddress source, KeyClass[] keys)
    : MemoryClass(member, "unread responses", quickSteps: 2),
        IDisposable
{
    const string Prefix = "unread/";
    const int Keys = 300,
        ReadsPerStep = 20;

    /// <summary>Range as a streaming call, whose response the client library does not read by itself.</summary>
    static readonly Method<RangeRequest, byte[]> Range = new(
        MethodType.ServerStreaming,
        "etcdserverpb.KV",
        "Range",
        Marshallers.Create(request => request.ToByteArray(), RangeRequest.Parser.ParseFrom),
        Marshallers.Create(bytes => bytes, bytes => bytes)
    );

    GrpcChannel channel = GreedyClient.Connect(member, source);

    public override bool HasLimit => false;

    public override async Task PrepareAsync()
    {
        var value = StateLimit.RandomKey("", 0, 4_000);
        var puts = Operations
            .Keys(Prefix, Keys)
            .Select(key => new RequestOp
            {
                RequestPut = new() { Key = key, Value = value },
            });
        Assert.True(await TryWriteAsync(puts));
    }

    public override Task ReleaseAsync()
    {
        channel.Dispose();
        channel = GreedyClient.Connect(Member, source);
        return Task.CompletedTask;
    }

    public override async Task<bool> AcceptsAsync() =>
        (await new KV.KVClient(channel).RangeAsync(Operations.Prefix(Prefix), cancellationToken: Token)).Kvs.Count
        == Keys;

    public void Dispose() => channel.Dispose();

    protected override async Task<bool> TryStepAsync()
    {
        // Disposing of the channel ends the calls. The member may delay or abort any of them.
        var invoker = channel.CreateCallInvoker();
        var reads = Enumerable
            .Range(0, ReadsPerStep)
            .Select(_ =>
                invoker.AsyncServerStreamingCall(Range, null, new(cancellationToken: Token), Operations.Prefix(Prefix))
            )
            .ToList();
        await Task.WhenAny([.. reads.Select(read => read.ResponseHeadersAsync), Task.Delay(500, Token)]);
        foreach (var each in keys)
            await each.RewriteAsync();
        return true;
    }
}
