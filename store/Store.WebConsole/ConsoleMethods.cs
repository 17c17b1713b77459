using System.Collections.Frozen;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Sessions;
using Store.Protocol.Tenants;

namespace Store.WebConsole;

/// <summary>
/// The methods that the console calls. The browser cannot use the proxy's credentials for anything else, such as adding
/// users or removing members.
/// </summary>
public static class ConsoleMethods
{
    public static readonly FrozenDictionary<string, MethodDescriptor> ByPath = new Dictionary<string, MethodDescriptor>
    {
        ["auth/authenticate"] = Auth.Descriptor.FindMethodByName("Authenticate"),
        ["auth/role/get"] = Auth.Descriptor.FindMethodByName("RoleGet"),
        ["auth/role/list"] = Auth.Descriptor.FindMethodByName("RoleList"),
        ["auth/status"] = Auth.Descriptor.FindMethodByName("AuthStatus"),
        ["auth/user/get"] = Auth.Descriptor.FindMethodByName("UserGet"),
        ["auth/user/list"] = Auth.Descriptor.FindMethodByName("UserList"),
        ["cluster/member/list"] = Cluster.Descriptor.FindMethodByName("MemberList"),
        ["kv/range"] = KV.Descriptor.FindMethodByName("Range"),
        ["kv/txn"] = KV.Descriptor.FindMethodByName("Txn"),
        ["lease/leases"] = Lease.Descriptor.FindMethodByName("LeaseLeases"),
        ["lease/timetolive"] = Lease.Descriptor.FindMethodByName("LeaseTimeToLive"),
        ["maintenance/alarm"] = Maintenance.Descriptor.FindMethodByName("Alarm"),
        ["maintenance/status"] = Maintenance.Descriptor.FindMethodByName("Status"),
        ["session/logout"] = SessionService.Descriptor.FindMethodByName("LogOut"),
        ["tenant/list"] = TenantService.Descriptor.FindMethodByName("List"),
        ["watch"] = Watch.Descriptor.FindMethodByName("Watch"),
    }
        .Concat(HistoryService.Descriptor.Methods.ToDictionary(method => $"history/{method.Name.ToLowerInvariant()}"))
        .ToFrozenDictionary(route => "/v3/" + route.Key, route => route.Value);
}
