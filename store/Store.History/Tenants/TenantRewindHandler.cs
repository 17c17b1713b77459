using Grpc.Core;
using Store.Api.Backups;
using Store.Api.Tenants;
using Store.History.Service;
using Store.Node.Loop;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Tenants;
using TenantService = Store.Api.Tenants.TenantService;

namespace Store.History.Tenants;

/// <summary>
/// Implements <c>TenantService.Restore</c>. The tenant is fenced only after the whole source has been read once, so a
/// restore that cannot succeed changes nothing. <see cref="TenantRewindJob"/> then writes the keys.
/// </summary>
public sealed class TenantRewindHandler(INode node, TenantService tenants, TenantCapacity capacity, AgentPool agents)
{
    const int MaxTokenLength = 256;

    public static RpcResult Validate(TenantRestoreRequest request) =>
        request.To is null or { PointCase: PointInTime.PointOneofCase.None }
            ? new Status(StatusCode.InvalidArgument, "'to' is required: specify a revision, a time or an age")
        : request.Token.Length > MaxTokenLength
            ? new Status(StatusCode.InvalidArgument, $"the token must have at most {MaxTokenLength} characters")
        : default(RpcResult);

    public async ValueTask<RpcResult> RestoreAsync(TenantRestoreRequest request, RpcCall call)
    {
        var current = await tenants.GetAsync(new() { Name = request.Name }, call);
        if (current.Message is not TenantResponse response)
            return current;
        if (!request.DryRun && request.Token.Length > 0 && request.Token == response.Tenant.Operation?.Token)
            return current;
        if (node.View.Auth.Tenants.Find(response.Tenant.Id) is not { State: not TenantState.Deleting } tenant)
            return StoreError.TenantBusy;
        var planner = await PlanAsync(tenant, request.To, call);
        if (capacity.CheckCluster(planner.GrowthBytes, planner.LargestBytes) is { } exceeded)
            return exceeded;
        if (capacity.CheckMemoryGrowth(planner.GrowthMemoryBytes) is { } tooLarge)
            return tooLarge;
        var result = request.DryRun ? current : await BeginAsync(request, planner.Totals.To, call);
        (result.Message as TenantResponse)?.Plan = planner.Totals;
        return result;
    }

    ValueTask<RpcResult> BeginAsync(TenantRestoreRequest request, ResolvedRevision to, RpcCall call)
    {
        var begin = new BeginTenantOperation
        {
            Name = request.Name,
            State = TenantState.Restoring,
            Token = request.Token,
            To = to,
            MemberId = node.Status.Id.Value,
        };
        return tenants.ProposeAsync(new() { Begin = begin }, request.Name, call);
    }

    async Task<TenantRewindPlanner> PlanAsync(Tenant tenant, PointInTime point, RpcCall call)
    {
        if (point.PointCase == PointInTime.PointOneofCase.Revision)
            RequireRestorable(tenant, point, point.Revision);
        var (to, backup) = await ResolveAsync(tenant, point, call);
        await using (backup)
        {
            RequireRestorable(tenant, point, to.Revision);
            if (tenant.LastVisible(to.Revision) == to.Revision)
            {
                var changes = new TenantChanges(node, tenant);
                var planner = await changes.CreatePlannerAsync();
                planner.Totals.To = to;
                var keys = backup is null
                    ? changes.SinceAsync(to.Revision, call.Aborted)
                    : changes.SinceAsync(backup, call.Aborted);
                await foreach (var key in keys)
                    planner.Plan(key, out _);
                return planner;
            }
        }
        return await PlanAsync(tenant, new() { Revision = tenant.LastVisible(to.Revision) }, call);
    }

    /// <summary>Finds a point in time in the tenant's retained history, or else opens it in the backups.</summary>
    async Task<(ResolvedRevision, RangeSnapshot?)> ResolveAsync(Tenant tenant, PointInTime point, RpcCall call)
    {
        var from = tenant.Keys.From;
        var end = tenant.Keys.RangeEnd;
        Status tooOld;
        using (var view = node.View.Pin())
        {
            var clock = node.Clock;
            var resolver = new RevisionResolver(
                new(view, clock.WallMs) { Clock = clock, Scope = HistoryScope.Retained(view.View, from, end) }
            );
            if (resolver.TryResolve(point, out var resolved))
                return (resolved, null);
            (tooOld, point) = (resolver.TooOld(point).Status, resolver.ToAbsolute(point));
        }
        try
        {
            var agent = new AgentSession(agents, call.Client, mayReadData: true, call.Aborted);
            var backup = await RangeSnapshot.FromBackupsAsync(agent, point, from, end);
            return (backup.At, backup);
        }
        catch (RpcException e)
        {
            throw StatusMapping.ToException(tooOld.StatusCode, $"{tooOld.Detail}; {e.Status.Detail}");
        }
    }

    /// <summary>
    /// Rejects a point before the tenant existed, which would delete every key. A time that resolves to the revision of
    /// the creation is rejected too, because the creation has no revision of its own and may have been later.
    /// </summary>
    static void RequireRestorable(Tenant tenant, PointInTime point, long revision)
    {
        var created = tenant.Record.CreatedRevision;
        var isTime = point.PointCase != PointInTime.PointOneofCase.Revision;
        var earliest = Math.Max(created, tenant.FirstRestorable);
        if (revision < created || (revision == created && isTime))
            throw StatusMapping.ToException(
                StatusCode.OutOfRange,
                $"the tenant's history starts after that point in time; specify a later time, or revision {earliest} or"
                    + " later"
                    + (earliest == created ? $" (revision {created} is the tenant's state before its first write)" : "")
            );
        if (revision < earliest)
            throw StatusMapping.ToException(
                StatusCode.OutOfRange,
                $"the tenant has been restored or imported too often since revision {revision}; specify revision"
                    + $" {earliest} or later"
            );
    }
}
