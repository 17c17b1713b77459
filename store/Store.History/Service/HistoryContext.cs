using Google.Protobuf;
using Grpc.Core;
using Store.Api;
using Store.Api.Backups;
using Store.Kubernetes.Objects;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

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
    int PageBytes => (int)Math.Min(options.Memory.Work.ResponsesPerClient, HistoryReader.MaxPageBytes);

    /// <summary>Returns the memory in bytes that is needed to read a range page by page.</summary>
    public long PageBytesOf(ByteString rangeEnd) => rangeEnd.IsEmpty ? 0 : PageBytes;

    /// <summary>
    /// Reserves memory and pins a linearizable view, which contains every write that was acknowledged before the call.
    /// </summary>
    /// <param name="keys">
    /// The range of stored keys that the call reads, which determines how far back it can read.
    /// </param>
    /// <param name="extraBytes">The memory that the call needs in addition to the values in flight.</param>
    public async Task<HistoryContext> OpenAsync(
        RpcCall call,
        (ByteString Key, ByteString RangeEnd) keys,
        bool isYaml,
        long extraBytes = 0,
        bool reveals = false
    )
    {
        if (reveals && !keys.RangeEnd.IsEmpty)
            throw StatusMapping.ToException(StatusCode.InvalidArgument, "reveal requires a single key, not a range");
        var display =
            !isYaml ? ValueDisplay.Stored
            : reveals ? ValueDisplay.RevealedYaml
            : ValueDisplay.MaskedYaml;
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var yamlBytes = isYaml ? YamlValue.MemoryBytes(options.MaxRequestBytes) : 0;
        var memory = await call.AcquireAsync(
            flow.Bytes.Responses,
            4L * options.MaxRequestBytes + yamlBytes + extraBytes
        );
        PinnedView? view = null;
        try
        {
            view = await flow.PinnedViews.PinAsync(node, call.Http);
            // Check for revocation after pinning the view, so that the caller cannot read anything written after its
            // access was revoked.
            call.Stream!.ThrowIfRevoked();
            // The tenant may have been fenced since the call was authorized, and the view may contain half a restore.
            KeyspaceState.RejectionOf(view.View.Auth.TenantOf(call.Credentials.User)).ThrowIfFailed();
            var clock = node.Clock;
            return new(call, view, flow.Bytes.Responses, flow.Scheduler.Scans, memory)
            {
                Reader = new(view, clock.WallMs, PageBytes) { Clock = clock, Scope = ScopeOf(call, view.View, keys) },
                Header = identity.Header(view.View.Revision, node.Status),
                MayReadCompacted = MayReadCompacted(call, view.View),
                Agent = new(agents, call.Client, MayReadCompacted(call, view.View), call.Aborted)
                {
                    HidesErrors = call.Tenant is not null,
                },
                Responses = new(call, flow.SendTimeout, display),
            };
        }
        catch
        {
            view?.Dispose();
            memory.Dispose();
            throw;
        }
    }

    /// <summary>Returns the history of a range of stored keys that the caller may read.</summary>
    public static HistoryScope ScopeOf(RpcCall call, StateView view, (ByteString Key, ByteString RangeEnd) keys) =>
        HistoryScope.Of(view, keys.Key, keys.RangeEnd, call.Tenant, MayReadCompacted(call, view));

    static bool MayReadCompacted(RpcCall call, StateView view) =>
        Authorization.Check(view.Auth, call.Credentials, RequiredAccess.ReadCompacted, _ => null) == StoreError.None;
}

/// <summary>
/// The pinned view and the memory reservation of one streaming call. Responses are read from the view while they are
/// sent, so their total size does not affect memory use.
/// </summary>
public sealed class HistoryContext(
    RpcCall call,
    PinnedView view,
    FairLimiter memory,
    FairLimiter scans,
    FairLimiter.Permit initialReservation
) : IDisposable
{
    /// <summary>The amount of data that is read with one scan permit, in bytes.</summary>
    const int BatchBytes = 256 << 10;

    FairLimiter.Permit reservation = initialReservation;

    public RpcCall Call => call;

    public Revision Revision => view.View.Revision;

    public ReplicationView Replication => view.View.Replication;

    public required bool MayReadCompacted { get; init; }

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

    /// <summary>
    /// Runs one step of a scan with a permit, so that clients share the CPU. The permit is never held while the call
    /// waits for its client or the backup agent.
    /// </summary>
    public async ValueTask<T> ScanAsync<T>(Func<T> step)
    {
        call.Aborted.ThrowIfCancellationRequested();
        using var permit = await call.AcquireAsync(scans);
        return step();
    }

    /// <summary>Runs the steps of a scan until one returns <c>false</c>, and yields the thread in between.</summary>
    public async Task ScanAllAsync(Func<bool> step)
    {
        while (await ScanAsync(step))
            await Task.Yield();
    }

    /// <summary>Enumerates a scan in batches, each of which is a step with its own permit.</summary>
    /// <param name="sizeOf">Returns the size of an item, in bytes.</param>
    public async IAsyncEnumerable<List<T>> ScanBatchesAsync<T>(IEnumerable<T> items, Func<T, int> sizeOf)
    {
        using var scan = items.GetEnumerator();
        while (await ScanAsync(ReadBatch) is { Count: > 0 } batch)
            yield return batch;

        List<T> ReadBatch()
        {
            var batch = new List<T>();
            for (var bytes = 0; bytes < BatchBytes && scan.MoveNext(); bytes += sizeOf(scan.Current))
                batch.Add(scan.Current);
            return batch;
        }
    }

    public IAsyncEnumerable<T> ScanMessagesAsync<T>(IEnumerable<T> messages)
        where T : IMessage => ScanBatchesAsync(messages, message => message.CalculateSize()).SelectMany(batch => batch);

    /// <summary>Lists changes from backups, without those from before the caller's tenant was created.</summary>
    public async IAsyncEnumerable<ChangesResponse> ChangesFromBackupsAsync(ChangesRequest query)
    {
        var created = Reader.Scope.Created;
        var hasReachedCreation = false;
        await foreach (var message in Agent.QueryAsync(new() { Changes = query }))
        {
            if (message.Changes is not { } response || !response.Changes.All(change => Matches(change, query)))
                throw AgentErrors.InvalidResponse;
            // The changes are sorted newest first.
            while (response.Changes is [.., var oldest] && oldest.Position?.Revision <= created)
            {
                response.Changes.RemoveAt(response.Changes.Count - 1);
                hasReachedCreation = true;
            }
            response.More &= !hasReachedCreation;
            if (response.Since?.Revision < created)
                response.Since = new() { Revision = created, Source = Source.Backup };
            yield return response;
        }
    }

    static bool Matches(Change change, ChangesRequest query) =>
        new RangeOrder(query.Key.Memory, query.RangeEnd.Memory).Accepts(change.Key.Memory)
        && (change.Before?.Key ?? change.Key) == change.Key
        && (change.After?.Key ?? change.Key) == change.Key;

    /// <summary>Reads a range from the member's history, or from backups if the revision is compacted.</summary>
    public async Task<RangeSnapshot> ReadRangeAsync(PointInTime? at, ByteString key, ByteString rangeEnd)
    {
        if (Resolver.TryResolve(at, out var resolved))
            return new(resolved, ScanMessagesAsync(Reader.KeyValuesAt(key, rangeEnd, new(resolved.Revision))));
        RangeSnapshot range;
        try
        {
            range = await RangeSnapshot.FromBackupsAsync(Agent, Resolver.ToAbsolute(at!), key, rangeEnd);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.PermissionDenied)
        {
            throw Resolver.TooOld(at, e.Status.Detail);
        }
        if (range.At.Revision >= Reader.Scope.Created)
            return range;
        await range.DisposeAsync();
        throw Resolver.BeforeCreation(at);
    }

    public void Dispose()
    {
        view.Dispose();
        reservation.Dispose();
    }
}
