using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Idle watchers of one client, with one stream per step.</summary>
sealed class WatcherClass(MemberProcess member, IPAddress source, int keyBytes)
    : MemoryClass(member, "watchers", quickSteps: 100),
        IDisposable
{
    const int WatchersPerStep = 200;
    const string Refusal = "too many requests";

    GrpcChannel channel = GreedyClient.Connect(member, source);

    public override Task ReleaseAsync()
    {
        channel.Dispose();
        channel = GreedyClient.Connect(Member, source);
        return Task.CompletedTask;
    }

    public void Dispose() => channel.Dispose();

    protected override async Task<bool> TryStepAsync()
    {
        // Disposing of the channel ends the call.
        var call = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var sending = SendAsync(call.RequestStream);
        try
        {
            for (var count = 0; count < WatchersPerStep; count++)
            {
                Assert.True(await call.ResponseStream.MoveNext(Token));
                if (!call.ResponseStream.Current.Canceled)
                    continue;
                Assert.Contains(Refusal, call.ResponseStream.Current.CancelReason, StringComparison.Ordinal);
                return false;
            }
            return true;
        }
        catch (RpcException failure) when (IsRefusal(failure.Status))
        {
            return false;
        }
        finally
        {
            // If sending fails, the responses have the reason.
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The member may also close the connection of the client that uses the most memory.</summary>
    static bool IsRefusal(Status status) =>
        status.Detail.Contains(Refusal, StringComparison.Ordinal)
        || status.DebugException is IOException or HttpRequestException;

    async Task SendAsync(IClientStreamWriter<WatchRequest> requests)
    {
        foreach (var number in Enumerable.Range(Steps * WatchersPerStep, WatchersPerStep))
        {
            var key = StateLimit.RandomKey("watched/", number, keyBytes);
            await requests.WriteAsync(new() { CreateRequest = new() { Key = key } }, Token);
        }
    }
}
