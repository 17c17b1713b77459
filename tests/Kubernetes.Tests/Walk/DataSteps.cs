using static Kubernetes.Tests.WalkDeployment;

namespace Kubernetes.Tests;

/// <summary>Lost volumes and restores. Only these steps can accept the loss of acknowledged writes.</summary>
static class DataSteps
{
    public static async Task LoseOneVolumeAsync(RandomWalk walk)
    {
        var lost = await LoseVolumesAsync(walk, East, count: 1);
        await walk.ExpectAlertAsync("StoreClusterNotReady", East);
        await walk.Stores.UntilAsync(East, $"the replacement of {lost[0]}", status =>
            StoreClusterFixture.IsReadyWith(status, 3) && !StoreClusterFixture.Members(status).Contains(lost[0])
        );
    }

    /// <summary>A standby has no writers, so its repair must not lose any write or require a rejoin.</summary>
    public static async Task LoseMajorityAsync(RandomWalk walk)
    {
        var stores = walk.Stores;
        await TakeRecoveryPointAsync(walk, East);
        await LoseQuorumAsync(walk, East, volumes: 2);
        var rebuild = Remedy.RebuildFromSurvivor(stores, East);
        await walk.SettleAsync(stores.Primary == East ? [rebuild, Remedy.RejoinStandby(stores)] : [rebuild]);
    }

    public static async Task LoseAllVolumesAsync(RandomWalk walk)
    {
        var stores = walk.Stores;
        await TakeRecoveryPointAsync(walk, stores.Primary);
        await LoseQuorumAsync(walk, stores.Primary, volumes: (await stores.MembersAsync(stores.Primary)).Count);
        await walk.SettleAsync(Remedy.RestoreLatestBackup(stores, stores.Primary), Remedy.RejoinStandby(stores));
    }

    public static async Task RestoreAsync(RandomWalk walk)
    {
        var stores = walk.Stores;
        var backup = await TakeRecoveryPointAsync(walk, stores.Primary);
        await stores.RestoreAsync(stores.Primary, $"--backup={backup}");
        DiscardLaterWrites(walk, stores.Primary);
        // The standby has replicated writes that the restore has removed.
        await stores.UntilReasonAsync(stores.Standby, "Ready", "Diverged");
        await walk.ExpectAlertAsync("StoreReplicationBlocked", stores.Standby);
        await walk.SettleAsync(Remedy.RejoinStandby(stores));
    }

    /// <summary>Takes a backup, and lets the writers continue beyond it. Returns the name of the StoreBackup.</summary>
    static async Task<string> TakeRecoveryPointAsync(RandomWalk walk, string cluster)
    {
        foreach (var writer in walk.WritersOn(cluster))
            writer.MarkRecoveryPoint();
        var backup = await walk.Stores.BackUpAsync(cluster);
        foreach (var writer in walk.WritersOn(cluster))
            await writer.WaitForNextWriteAsync();
        return backup;
    }

    static async Task LoseQuorumAsync(RandomWalk walk, string cluster, int volumes)
    {
        await LoseVolumesAsync(walk, cluster, volumes);
        await walk.Stores.UntilReasonAsync(cluster, "Ready", "QuorumLost");
        await walk.ExpectAlertAsync("StoreClusterUnavailable", cluster);
        // Every later acknowledgment comes from the restored cluster, which must keep that write.
        DiscardLaterWrites(walk, cluster);
    }

    static async Task<string[]> LoseVolumesAsync(RandomWalk walk, string cluster, int count)
    {
        var members = (await walk.Stores.MembersAsync(cluster)).ToArray();
        walk.Random.Shuffle(members);
        var lost = members[..count];
        walk.Log($"  deleting the volumes of {string.Join(", ", lost)}");
        await walk.Stores.KubectlAsync(["delete", "pvc", .. lost.Select(member => $"data-{member}-0"), "--wait=false"]);
        await walk.Stores.KubectlAsync(["delete", "pod", .. lost.Select(member => $"{member}-0"), "--now"]);
        return lost;
    }

    static void DiscardLaterWrites(RandomWalk walk, string cluster)
    {
        foreach (var writer in walk.WritersOn(cluster))
            writer.DiscardWritesAfterRecoveryPoint();
    }
}
