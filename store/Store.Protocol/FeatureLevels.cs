namespace Store.Protocol;

/// <summary>
/// The feature levels that this executable supports. A cluster's level selects the formats of its state, commands, peer
/// protocol, links, snapshots and backups. It rises only when an upgrade is finalized, so the previous version can run
/// the cluster until then. The level is independent of the etcd version, by which clients enable their own features.
/// </summary>
public static class FeatureLevels
{
    /// <summary>The level of version 0.1.0. Backups and snapshots of every level since then stay readable.</summary>
    public const uint First = 1;

    /// <summary>The level of the streamed backup format.</summary>
    public const uint StreamedBackups = 2;

    /// <summary>The level of the higher limits on the state and on large commands.</summary>
    public const uint LargeState = 2;

    /// <summary>The level at which a logout invalidates its token on all members.</summary>
    public const uint TokenRevocation = 2;

    /// <summary>The lowest level at which this executable runs a cluster.</summary>
    public const uint Oldest = 1;

    public const uint Newest = 2;

    /// <summary>Returns why this executable cannot run a cluster at a level, or <c>null</c> if it can.</summary>
    public static string? CheckCluster(uint level) =>
        level switch
        {
            > Newest => $"the cluster is at feature level {level}, but this version supports levels up to {Newest};"
                + " run the version that the cluster was upgraded to, or a newer one",
            < Oldest => $"the cluster is at feature level {level}, but this version requires level {Oldest}; run the"
                + " previous version, and finalize its upgrade first",
            _ => null,
        };

    /// <summary>Returns why this executable cannot read a backup or snapshot, or <c>null</c> if it can.</summary>
    public static string? CheckBackup(ulong level) =>
        level > Newest
            ? $"it was taken at feature level {level}, but this version supports levels up to {Newest}; use the"
                + " version that the cluster was upgraded to, or a newer one"
            : null;
}
