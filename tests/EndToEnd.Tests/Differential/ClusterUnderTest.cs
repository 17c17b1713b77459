using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>Executes steps on one of the clusters under comparison and returns the responses.</summary>
/// <param name="tamper">A function that alters responses, to prove that differences are detected.</param>
sealed class ClusterUnderTest(
    MemberProcess member,
    Func<Step, string, string>? tamper = null,
    TenantUnderTest? tenant = null
) : IAsyncDisposable
{
    /// <summary>
    /// The index of the stream for watches that start at a future revision. etcd sends no progress notifications for
    /// such watches. Streams with a lower index carry the watches that start at the current revision or an earlier one.
    /// </summary>
    public const int FutureStream = 2;
    public const int Streams = 3;

    readonly Calls calls = new(member, tenant);
    readonly WatchStream?[] streams = new WatchStream?[Streams];

    public async Task<Reply> ExecuteAsync(Step step)
    {
        if (tenant is not null)
            await tenant.DisturbAsync(step);
        Reply response;
        try
        {
            response = step switch
            {
                Step.Unary { Json: true } unary => await calls.CallAsJsonAsync(unary.Request, unary.As),
                Step.Unary unary => new Reply(
                    null,
                    Normalizer.Normalize(await calls.CallAsync(unary.Request, unary.As))
                ),
                Step.FirstLine line => await calls.ReadLineAsync(line.Request, line.As),
                Step.Streamed streamed => await RangeStreaming.ExecuteAsync(calls, streamed),
                Step.Membership change => await MemberRequests.ExecuteAsync(calls, change),
                Step.KeepAlive keepAlive => new Reply(null, Normalizer.Normalize(await KeepAliveAsync(keepAlive))),
                Step.Acquire acquire => await Concurrency.AcquireAsync(calls, acquire),
                Step.Observe observe => await Concurrency.ObserveAsync(calls, observe),
                Step.Snapshot snapshot => await SnapshotContent.ExecuteAsync(calls, snapshot),
                Step.WatchCreate create => await CreateAsync(create),
                Step.WatchCancel cancel => new Reply(
                    await StreamOf(cancel.Stream, cancel.As).CancelAsync(cancel.WatchId, cancel.Known)
                        ? "canceled"
                        : "no response"
                ),
                Step.WatchProgress => new Reply("settled"),
                Step.WatchReset => await CloseStreamsAsync(),
                _ => throw new InvalidOperationException($"Unknown step: {step}"),
            };
        }
        catch (RpcException e)
        {
            response = new Reply(Normalizer.Error(e));
        }
        return tamper is null ? response : response with { Summary = tamper(step, response.Text) };
    }

    public bool HasStream(int stream) => streams[stream] is not null;

    public Task<bool> SettleAsync(int stream, long revision) => streams[stream]!.SettleAsync(revision);

    public string Transcript(int stream) => streams[stream]?.Transcript() ?? "";

    public async ValueTask DisposeAsync()
    {
        await CloseStreamsAsync();
        calls.Dispose();
    }

    async Task<Reply> CloseStreamsAsync()
    {
        for (var n = 0; n < streams.Length; n++)
        {
            if (streams[n] is { } stream)
                await stream.DisposeAsync();
            streams[n] = null;
        }
        return new Reply("closed");
    }

    /// <summary>
    /// Returns the watch stream with the given index, and opens it if necessary. A stream stays authenticated as the
    /// user that opened it.
    /// </summary>
    WatchStream StreamOf(int stream, string? user) =>
        streams[stream] ??= new WatchStream(new Watch.WatchClient(calls.Invoker), calls.AuthHeaders(user));

    async Task<Reply> CreateAsync(Step.WatchCreate create)
    {
        var response = await StreamOf(create.Stream, create.As).CreateAsync(create.Request);
        return response is null ? new Reply("no response") : new Reply($"watch {response.WatchId}", response);
    }

    async Task<LeaseKeepAliveResponse> KeepAliveAsync(Step.KeepAlive step)
    {
        using var call = new Lease.LeaseClient(calls.Invoker).LeaseKeepAlive(calls.Options(step.As));
        await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = step.Lease });
        await call.ResponseStream.MoveNext(CancellationToken.None);
        return call.ResponseStream.Current;
    }
}
