using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Rpc.Monitoring;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.Api.Tenants;

/// <summary>Implements the methods of <c>storecluster.tenant.TenantService</c> that manage tenants.</summary>
public sealed class TenantService(MemberIdentity identity, INode node, ApiOptions options, TenantActivity activity)
{
    const int SeedBytes = 16;

    public ValueTask<RpcResult> CreateAsync(TenantCreateRequest request, RpcCall call) =>
        TenantValidation.Check(request, node.View) is { } invalid
            ? new(invalid)
            : ProposeAsync(new() { Create = request, Seed = NewSeed() }, request.Name, call);

    public ValueTask<RpcResult> UpdateAsync(TenantUpdateRequest request, RpcCall call) =>
        TenantValidation.Check(request, node.View) is { } invalid
            ? new(invalid)
            : ProposeAsync(new() { Update = request }, request.Name, call);

    /// <summary>Fences the tenant. The leader's <see cref="TenantDeletion"/> job then removes it.</summary>
    public ValueTask<RpcResult> DeleteAsync(TenantDeleteRequest request, RpcCall call)
    {
        var begin = new BeginTenantOperation
        {
            Name = request.Name,
            State = TenantState.Deleting,
            WithData = request.WithData,
        };
        return ProposeAsync(new() { Begin = begin }, request.Name, call);
    }

    public async ValueTask<RpcResult> ConfigureAsync(TenantConfigureRequest request, RpcCall call)
    {
        if (TenantValidation.Check(request.Settings) is { } invalid)
            return invalid;
        var result = await ProposeAsync(new() { Configure = request.Settings ?? new(), Seed = NewSeed() }, call);
        var view = node.View;
        return result.Failed
            ? result
            : RpcResult.Of(new TenantConfigureResponse { Header = Header(view), Settings = SettingsOf(view) });
    }

    public async ValueTask<RpcResult> GetAsync(TenantGetRequest request, RpcCall call)
    {
        if (await node.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        var view = node.View;
        if (view.Auth.Tenants.Find(request.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        var info = TenantDescriber.Describe(view, tenant);
        if (request.WithIssuer)
            info.Endpoint?.Issuer = tenant.Record.Endpoint.Issuer;
        return RpcResult.Of(new TenantResponse { Header = Header(view), Tenant = info });
    }

    public async ValueTask<RpcResult> ListAsync(TenantListRequest request, RpcCall call)
    {
        if (request.Limit < 0)
            return new Status(StatusCode.InvalidArgument, "limit must not be negative: use 0 to list all tenants");
        if (await node.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        var view = node.View;
        var tenants = view.Auth.Tenants;
        var remaining = tenants.All.Where(tenant => string.CompareOrdinal(tenant.Name, request.After) > 0).ToList();
        var page = remaining
            .OrderBy(tenant => tenant.Name, StringComparer.Ordinal)
            .Take(request.Limit > 0 ? request.Limit : remaining.Count);
        return RpcResult.Of(
            new TenantListResponse
            {
                Header = Header(view),
                Tenants = { page.Select(tenant => DescribeWithLoad(view, tenant)) },
                More = request.Limit > 0 && remaining.Count > request.Limit,
                Settings = SettingsOf(view),
                ConfiguredDefaultLimits = tenants.Catalog.Settings?.DefaultLimits ?? new(),
                CommittedBytes = CommittedBytes(tenants),
                ClusterQuotaBytes = options.QuotaBytes,
            }
        );
    }

    /// <summary>Proposes a command for the named tenant, and returns a <see cref="TenantResponse"/>.</summary>
    public async ValueTask<RpcResult> ProposeAsync(TenantCommand command, string name, RpcCall call)
    {
        var result = await ProposeAsync(command, call);
        return result.Failed ? result : RpcResult.Of(Describe(name));
    }

    /// <summary>Describes a tenant that a command has just changed.</summary>
    public TenantResponse Describe(string name)
    {
        var view = node.View;
        var info = view.Auth.Tenants.Find(name) is { } tenant
            ? TenantDescriber.Describe(view, tenant)
            // A deletion has already finished.
            : new() { Name = name, State = TenantState.Deleting };
        return new() { Header = Header(view), Tenant = info };
    }

    async ValueTask<RpcResult> ProposeAsync(TenantCommand tenant, RpcCall call)
    {
        var command = new Command { Tenant = tenant };
        return TenantErrors.Explain(await node.ProposeAsync(command, call, identity), command, node.View);
    }

    TenantInfo DescribeWithLoad(StateView view, Tenant tenant)
    {
        var info = TenantDescriber.Describe(view, tenant, withCertificates: false);
        info.Load = activity.LoadOf(tenant);
        return info;
    }

    static TenantSettings SettingsOf(StateView view) =>
        new()
        {
            RoleTenants = view.Auth.Tenants.Catalog.Settings?.RoleTenants == true,
            MaxSourceRevision = view.Auth.Tenants.MaxSourceRevision,
            DefaultLimits = EffectiveLimits.Of(null, view.Auth.Tenants.Catalog.Settings?.DefaultLimits).ToMessage(),
        };

    static long CommittedBytes(TenantDirectory tenants) =>
        tenants
            .All.Select(tenant => tenants.LimitsOf(tenant).QuotaBytes)
            .Where(quota => quota != EffectiveLimits.None)
            .Aggregate(0L, (sum, quota) => Math.Min(sum + quota, EffectiveLimits.None));

    static ByteString NewSeed() => ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SeedBytes));

    ResponseHeader Header(StateView view) => identity.Header(view.Revision, node.Status);
}
