namespace Chaos.Tests;

/// <summary>A round has at most one fault of each kind, so two faults never compete for a process or a link.</summary>
enum FaultKind
{
    Host,
    Network,
    Operation,
}

/// <summary>A failure or a routine operation. It has ended when its task completes.</summary>
/// <param name="AppliesTo">Selects the runs that support it, or is <c>null</c> for all runs.</param>
sealed record Fault(
    string Name,
    FaultKind Kind,
    Func<Injection, Task> RunAsync,
    Predicate<RunOptions>? AppliesTo = null
)
{
    public static IReadOnlyList<Fault> All { get; } =
    [
        new("kill", FaultKind.Host, ProcessFaults.KillAsync),
        new("pause", FaultKind.Host, ProcessFaults.PauseAsync),
        new("rolling restart", FaultKind.Host, ProcessFaults.RestartInTurnAsync),
        new("power loss", FaultKind.Host, ProcessFaults.CutPowerAsync),
        new("total power loss", FaultKind.Host, ProcessFaults.CutAllPowerAsync),
        new("restart without a quorum", FaultKind.Host, ProcessFaults.RestartAloneAsync, HasPeers),
        new("stalled disk", FaultKind.Host, DiskFaults.StallAsync),
        new("I/O errors", FaultKind.Host, DiskFaults.FailAsync),
        new("full disk", FaultKind.Host, DiskFaults.FillAsync) { CompactsTenants = true },
        new("bit flip", FaultKind.Host, DiskFaults.FlipBitAsync, CanRebuild),
        new("reverted data", FaultKind.Host, DiskFaults.RevertAsync, CanRebuild),
        new("member replacement", FaultKind.Host, ClusterOperations.ReplaceMemberAsync, HasPeers),
        new("partition", FaultKind.Network, NetworkFaults.PartitionAsync, HasPeers),
        new("stale member", FaultKind.Network, NetworkFaults.QueryStaleMemberAsync, HasPeers),
        new("one-way partition", FaultKind.Network, NetworkFaults.PartitionOneWayAsync, HasPeers),
        new("partial partition", FaultKind.Network, NetworkFaults.CutLinksAsync, HasPeers),
        new("packet loss", FaultKind.Network, NetworkFaults.LosePacketsAsync, HasPeers),
        new("connection resets", FaultKind.Network, NetworkFaults.ResetConnectionsAsync, HasPeers),
        new("clock jump", FaultKind.Operation, ProcessFaults.JumpClockAsync, run => run.HasFaultyClock),
        new("agent kill", FaultKind.Operation, ProcessFaults.KillAgentAsync, IsStore),
        new("leadership transfer", FaultKind.Operation, ClusterOperations.TransferLeadershipAsync, HasPeers),
        new("defragmentation", FaultKind.Operation, ClusterOperations.DefragmentAsync),
        new("certificate rotation", FaultKind.Operation, ClusterOperations.RotateCertificatesAsync),
        new("permission change", FaultKind.Operation, ClusterOperations.ChangePermissionsAsync)
        {
            NeedsAuthentication = true,
        },
        new("compaction", FaultKind.Operation, DataOperations.CompactAsync),
        new("large deletion", FaultKind.Operation, DataOperations.DeleteManyKeysAsync),
        new("undo", FaultKind.Operation, DataOperations.UndoAsync, IsStore),
        new("tenant restore", FaultKind.Operation, DataOperations.RestoreTenantAsync, IsStore)
        {
            NeedsAuthentication = true,
        },
        new("tenant replacement", FaultKind.Operation, DataOperations.ReplaceTenantAsync, IsStore)
        {
            NeedsAuthentication = true,
        },
    ];

    /// <summary>Whether the store reacts by compacting a tenant, without waiting for the backup agent.</summary>
    public bool CompactsTenants { get; init; }

    public bool NeedsAuthentication { get; init; }

    public static IReadOnlyList<Fault> Named(params string[] names) =>
        [.. names.Select(name => All.Single(fault => fault.Name == name))];

    static bool IsStore(RunOptions run) => run.IsStore;

    static bool HasPeers(RunOptions run) => run.Members > 1;

    static bool CanRebuild(RunOptions run) => IsStore(run) && HasPeers(run);
}
