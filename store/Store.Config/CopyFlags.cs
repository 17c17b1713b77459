using Store.Rpc.Security;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags that open a shadow, a standby or a migrated member to more clients.</summary>
static class CopyFlags
{
    /// <summary>The user of the backup agent's systemd unit in the guide.</summary>
    const string AgentUser = "store-agent";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
                CopyGate.UsersFlag,
                AgentUser,
                "Names or IDs of the local users who, like root and the member's user, need no client certificate for"
                    + " a shadow, a standby or a migrated member. (StoreCluster only)"
            )
            .WithApply((options, flag) => options with { TrustedLocalUsers = flag.List }),
        Boolean(
                CopyGate.OpenFlag,
                "false",
                "Let a shadow, a standby or a migrated member serve clients that its source would reject."
                    + " (StoreCluster only)"
            )
            .WithApply((options, flag) => options with { AllowsUnauthenticatedClients = flag.Boolean }),
    ];
}
