using Store.Protocol.Upgrades;
using Store.Rpc.Calls;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.Api.Upgrades;

/// <summary>The method table of the upgrade API.</summary>
public static class UpgradeMethods
{
    public static RpcMethod[] Methods(UpgradeService upgrades) =>
        [
            new Unary<UpgradeStatusRequest>(upgrades.StatusAsync, RootOnly, Unmetered),
            new Unary<FinalizeRequest>(upgrades.FinalizeAsync, RootOnly, Writes | ManagesAuth | Unmetered),
        ];
}
