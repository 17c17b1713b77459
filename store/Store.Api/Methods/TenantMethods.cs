using Store.Api.Maintenance;
using Store.Api.Tenants;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;
using TenantService = Store.Api.Tenants.TenantService;

namespace Store.Api.Methods;

/// <summary>The method table of the tenant management API.</summary>
public static class TenantMethods
{
    const MethodTraits Write = Writes | ManagesAuth | Unmetered;

    public static RpcMethod[] Methods(TenantService tenants) =>
        [
            new Unary<TenantCreateRequest>(tenants.CreateAsync, RootOnly, Write, "tenant/create"),
            new Unary<TenantUpdateRequest>(tenants.UpdateAsync, RootOnly, Write, "tenant/update"),
            new Unary<TenantDeleteRequest>(tenants.DeleteAsync, RootOnly, Write, "tenant/delete"),
            new Unary<TenantConfigureRequest>(tenants.ConfigureAsync, RootOnly, Write, "tenant/configure"),
            new Unary<TenantGetRequest>(tenants.GetAsync, RootOnly, Unmetered, "tenant/get"),
            new Unary<TenantListRequest>(tenants.ListAsync, RootOnly, Unmetered, "tenant/list"),
        ];

    public static RpcMethod[] Methods(SnapshotService snapshots, TenantImporter importer) =>
        [
            new ServerStream<TenantExportRequest>(snapshots.ExportAsync, RootOnly, ManagesAuth | Unmetered),
            new Duplex<TenantImportRequest>(importer.ImportAsync, RootOnly, ManagesAuth | Unmetered)
            {
                Audit = AuditPolicy.EachRequest,
                Subject = request => request.Start is { } start ? new(start) { IsDryRun = start.DryRun } : null,
            },
        ];
}
