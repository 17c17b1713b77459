using System.Reflection;
using System.Runtime.CompilerServices;
using Store.Api.Backups;
using Store.Api.Methods;
using Store.History;
using Store.Rpc.Calls;

namespace Store.Server.Tests;

/// <summary>
/// Provides the method table without a running member. Tests can read its metadata but cannot call its handlers.
/// </summary>
static class MethodRows
{
    public static MethodTable Table { get; } =
        new([
            .. from type in new[]
            {
                typeof(EtcdMethods),
                typeof(TenantMethods),
                typeof(HistoryMethods),
                typeof(Store.Api.Tokens.SessionMethods),
                typeof(Store.Replication.Service.ReplicationMethods),
                typeof(Store.Api.Upgrades.UpgradeMethods),
            }
            from rows in type.GetMethods(BindingFlags.Public | BindingFlags.Static)
            where rows.Name == nameof(EtcdMethods.Methods)
            let services = rows.GetParameters()
                .Select(each => RuntimeHelpers.GetUninitializedObject(each.ParameterType))
            from row in (RpcMethod[])rows.Invoke(null, [.. services])!
            select row,
            .. BackupMethods.Create(Uninitialized<BackupService>(), Uninitialized<AgentPool>()),
        ]);

    public static IEnumerable<string> GatewayPaths =>
        Table.Methods.SelectMany(row => row.Routes).Select(route => "/v3/" + route);

    static T Uninitialized<T>() => (T)RuntimeHelpers.GetUninitializedObject(typeof(T));
}
