namespace Store.State;

/// <summary>The writer's tables, which together form the applied state.</summary>
sealed record StateTables(
    MvccStore Store,
    LeaseTable Leases,
    ClusterTable Cluster,
    AuthTable Auth,
    UsageTable Usage,
    ReplicationTable Replication
);
