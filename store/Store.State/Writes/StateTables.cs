using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;

namespace Store.State.Writes;

/// <summary>The writer's tables, which together form the applied state.</summary>
sealed record StateTables(
    MvccStore Store,
    LeaseTable Leases,
    ClusterTable Cluster,
    AuthTable Auth,
    UsageTable Usage,
    ReplicationTable Replication
);
