using Google.Protobuf;
using Grpc.Core;
using Store.Api;
using Store.History.Backups;
using Store.History.Kubernetes;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.History.Service;

/// <summary>Opens the <see cref="HistoryContext"/> of a streaming call.</summary>
public sealed class HistoryContextFactory(
    INode node,
    MemberIdentity identity,
    FlowController flow,
    AgentPool agents,
    ApiOptions options
)
{
    int PageBytes => (int)Math.Min(options.Memory.ResponsesPerClient, HistoryReader.MaxPageBytes);

    /// <summary>Returns the memory in bytes that is needed to read a range page by page.</summary>
    public long PageBytesOf(ByteString rangeEnd) => rangeEnd.IsEmpty ? 0 : PageBytes;

    /// <summary>
    /// Reserves memory and pins a linearizable view, which contains every write that was acknowledged before the call.
    /// </summary>
    /// <param name="extraBytes">The memory that the call needs in addition to the values in flight.</param>
    public async Task<HistoryContext> OpenAsync(RpcCall call, bool isYaml, long extraBytes = 0)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var yamlBytes = isYaml ? YamlValue.MemoryBytes(options.MaxRequestBytes) : 0;
        var memory = await call.AcquireAsync(
            flow.Bytes.Responses,
            4L * options.MaxRequestBytes + yamlBytes + extraBytes
        );
        PinnedView? view = null;
        try
        {
            view = flow.PinnedViews.Pin(node, call.Http);
            // Check for revocation after pinning the view, so that the caller cannot read anything written after its
            // access was revoked.
            call.Stream!.ThrowIfRevoked();
            var denial = Authorization.Check(view.View.Auth, call.Credentials, RequiredAccess.ReadCompacted, _ => null);
            var clock = node.Clock;
            return new(call, view, flow.Bytes.Responses, memory)
            {
                Reader = new(view, clock.WallMs, PageBytes) { Clock = clock },
                Header = identity.Header(view.View.Revision, node.Status),
                Agent = new(agents, call.Client, mayReadData: denial == StoreError.None, call.Aborted),
                Responses = new(call, flow.SendTimeout, isYaml),
            };
        }
        catch
        {
            view?.Dispose();
            memory.Dispose();
            throw;
        }
    }
}

/// <summary>
/// The pinned view and the memory reservation of one streaming call. Responses are read from the view while they are
/// sent, so their total size does not affect memory use.
/// </summary>
public sealed class HistoryContext(
    RpcCall call,
    PinnedView view,
    FairLimiter memory,
    FairLimiter.Permit initialReservation
) : IDisposable
{
    FairLimiter.Permit reservation = initialReservation;

    public RpcCall Call => call;

    public Revision Revision => view.View.Revision;

    public required HistoryReader Reader { get; init; }

    public required ResponseHeader Header { get; init; }

    public required AgentSession Agent { get; init; }

    public required HistoryResponseWriter Responses { get; init; }

    public RevisionResolver Resolver => new(Reader);

    /// <summary>
    /// Replaces the call's memory reservation. The current reservation is released first, because calls could deadlock
    /// if they kept their memory while waiting for more.
    /// </summary>
    public async Task ReserveAsync(long bytes)
    {
        reservation.Dispose();
        reservation = default;
        reservation = await call.AcquireAsync(memory, bytes);
    }

    /// <summary>Reads a range from the member's history, or from backups if the revision is compacted.</summary>
    public async Task<RangeSnapshot> ReadRangeAsync(PointInTime? at, ByteString key, ByteString rangeEnd)
    {
        if (Resolver.TryResolve(at, out var resolved))
            return new(resolved, Reader.KeyValuesAt(key, rangeEnd, new(resolved.Revision)).ToAsyncEnumerable());
        try
        {
            return await RangeSnapshot.FromBackupsAsync(Agent, Resolver.ToAbsolute(at!), key, rangeEnd);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.PermissionDenied)
        {
            throw Resolver.TooOld(at, e.Status.Detail);
        }
    }

    public void Dispose()
    {
        view.Dispose();
        reservation.Dispose();
    }
}
