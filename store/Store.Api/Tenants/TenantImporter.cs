using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Tenants;

namespace Store.Api.Tenants;

/// <summary>
/// Implements <c>TenantService.Import</c>. Only the client has the data, so no member can resume an interrupted import.
/// The tenant stays fenced instead, and the next import starts over.
/// </summary>
public sealed class TenantImporter(
    INode node,
    TenantService tenants,
    TenantCapacity capacity,
    BatchPacer pacer,
    ApiOptions options
)
{
    /// <summary>The attempts and their delay are enough for an import to continue after a leader election.</summary>
    const int MaxAttempts = 10;
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    public async Task ImportAsync(RequestStream<TenantImportRequest> requests, RpcCall call)
    {
        if (!await requests.MoveNext(call.Aborted) || requests.Current.Start is not { } start)
            throw StatusMapping.ToException(StatusCode.InvalidArgument, "the first request must set 'start'");
        var tenant = await CheckAsync(start, call);
        if (start.DryRun)
        {
            await RespondAsync(tenant, call);
            return;
        }
        var job = new TenantJob(node, pacer, await BeginAsync(start, tenant, call), call.Aborted);
        // A purge is not retried. If it timed out and were applied late, it would delete imported keys.
        (await TenantDeletion.PurgeAsync(job)).ThrowIfFailed();
        await RetryAsync(() => job.WriteAsync(new() { AboveRevision = start.Revision }), call);
        await RespondAsync(tenant, call);
        for (var isLast = false; !isLast && await requests.MoveNext(call.Aborted); )
        {
            foreach (var batch in Batches(requests.Current, job.Tenant.Keyspace).OfType<TenantBatch>())
                await RetryAsync(() => job.WriteAsync(batch), call);
            isLast = requests.Current.IsLast;
            if (isLast)
                await RetryAsync(() => EndAsync(job), call);
            await RespondAsync(tenant, call);
        }
    }

    async Task<Tenant> CheckAsync(TenantImportStart start, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var view = node.View;
        var tenant = view.Auth.Tenants.Find(start.Name) ?? throw StatusMapping.ToException(StoreError.TenantNotFound);
        if (tenant.State is TenantState.Deleting or TenantState.Moved)
            throw StatusMapping.ToException(StoreError.TenantBusy);
        if (!MayReplace(start, tenant) && (tenant.IsFenced || view.UsageOf(tenant.Id).Keys > 0))
            throw StatusMapping.ToException(tenant.IsFenced ? StoreError.TenantBusy : StoreError.TenantNotEmpty);
        view.Auth.Tenants.CheckSourceRevision(start.Revision, view.Revision.Value).ThrowIfFailed();
        return capacity.Check(start, tenant) is { } exceeded ? throw new RpcException(exceeded) : tenant;
    }

    static bool MayReplace(TenantImportStart start, Tenant tenant) =>
        start.Replace || tenant.State == TenantState.Importing;

    /// <summary>Fences the tenant, and returns its definition with the new operation.</summary>
    async Task<Tenant> BeginAsync(TenantImportStart start, Tenant tenant, RpcCall call)
    {
        var begin = new BeginTenantOperation
        {
            Name = start.Name,
            State = TenantState.Importing,
            Token = Guid.NewGuid().ToString(),
            WithData = MayReplace(start, tenant),
            SourceRevision = start.Revision,
        };
        if (await tenants.ProposeAsync(new() { Begin = begin }, start.Name, call) is { Failed: true } failed)
            throw new RpcException(failed.Status);
        return node.View.Auth.Tenants.Find(tenant.Id) is { } fenced && fenced.Record.Operation?.Token == begin.Token
            ? fenced
            : throw StatusMapping.ToException(StoreError.TenantOperationEnded);
    }

    IEnumerable<TenantBatch?> Batches(TenantImportRequest request, Keyspace keyspace)
    {
        var batcher = new TenantBatcher(options.MaxRequestBytes);
        foreach (var lease in request.Leases)
        {
            keyspace.TranslateRequest(lease);
            yield return batcher.Add(lease);
        }
        foreach (var put in request.Puts)
        {
            keyspace.TranslateRequest(put);
            yield return batcher.Add(put);
        }
        yield return batcher.Flush();
    }

    /// <summary>Ends the import. Also succeeds if an earlier attempt timed out but was applied.</summary>
    async Task<StoreError> EndAsync(TenantJob job)
    {
        var error = await job.EndAsync();
        var latest = node.View.Auth.Tenants.Find(job.Tenant.Id)?.Record.Operation;
        return latest?.Id == job.Operation.Id && latest.EndRevision != 0 ? StoreError.None : error;
    }

    static async Task RetryAsync(Func<Task<StoreError>> step, RpcCall call)
    {
        var error = await step();
        for (var attempt = 1; attempt < MaxAttempts && IsTransient(error); attempt++)
        {
            await Task.Delay(RetryDelay, call.Aborted);
            error = await step();
        }
        error.ThrowIfFailed();
    }

    static bool IsTransient(StoreError error) =>
        error == StoreError.TooManyRequests
        || (error != StoreError.None && StatusMapping.ToStatus(error).StatusCode == StatusCode.Unavailable);

    Task RespondAsync(Tenant tenant, RpcCall call) =>
        call.Stream!.WriteAsync(tenants.Describe(tenant.Name), call.Aborted);
}
