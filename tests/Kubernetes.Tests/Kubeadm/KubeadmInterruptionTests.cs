using Xunit;

namespace Kubernetes.Tests;

/// <summary>Kills <c>store kubeadm</c> on three hosts at each of its steps.</summary>
[Collection(KubeadmHosts.Collection)]
public sealed class KubeadmInterruptionTests(ITestOutputHelper output)
{
    [Fact]
    [Soak(Shard.KubeadmKillsCopying)]
    public Task After_a_kill_while_the_data_is_copied_both_resuming_and_rolling_back_work() =>
        InterruptAsync(
            new Step(1, "[image]", "[image]"),
            new Step(1, "copied etcd cluster", "with etcdutl"),
            new Step(1, "is now read-only", "is now read-only"),
            new Step(1, "verified", "completed the copy"),
            new Step(1, "[remove]", "[remove]")
        );

    [Fact]
    [Soak(Shard.KubeadmKillsSwitching)]
    public Task After_a_kill_while_the_first_host_switches_both_resuming_and_rolling_back_work() =>
        InterruptAsync(
            new Step(1, "[stop]", "[stop]"),
            new Step(1, "[keep]", "[keep]"),
            new Step(1, "[start]", "[start]"),
            new Step(1, "[config]", "[config]"),
            new Step(1, "[handover]", "[handover]")
        );

    [Fact]
    [Soak(Shard.KubeadmKillsJoining)]
    public Task After_a_kill_while_the_other_hosts_join_both_resuming_and_rolling_back_work() =>
        InterruptAsync(
            new Step(2, "[ready]", "[ready]"),
            new Step(2, "[stop]", "[stop]"),
            new Step(2, "[join]", "[join]"),
            new Step(2, "[promote]", "[promote]"),
            new Step(3, "[handover]", "[handover]")
        );

    [Fact]
    [Soak(Shard.Kubeadm)]
    public Task A_store_that_does_not_start_is_rolled_back_to_the_kept_data() =>
        MigratingCluster.UseAsync(output, async cluster =>
        {
            // The member cannot lock the copy if its lock file is a directory.
            using (
                cluster.First.Start(
                    $"cd {AgedCluster.DataDirectory}; until [ -e migration/verified ]; do sleep 0.02; done;"
                        + " cd migration/staged/member; rm -f lock; mkdir lock"
                )
            )
                await cluster.KillAtAsync(cluster.Migrate, cluster.First, "the new member to serve");

            await cluster.RunAsync($"{MigratingCluster.Rollback} --discard-writes --yes");

            await cluster.VerifyAsync(MigratingCluster.Etcd);
            await cluster.First.RunAsync($"test -d {AgedCluster.DataDirectory}/previous-storecluster-*/member");
        });

    Task InterruptAsync(params Step[] steps) => MigratingCluster.UseAsync(output, async cluster =>
        {
            foreach (var step in steps)
                await InterruptAsync(cluster, cluster.Hosts[step.Host - 1], step.ToStore, step.ToEtcd);
        });

    async Task InterruptAsync(MigratingCluster cluster, KubeadmHost host, string toStore, string? toEtcd)
    {
        output.WriteLine($"==== {host.Name} {toStore}");
        await cluster.KillAtAsync(cluster.Migrate, host, toStore);
        await cluster.RunAsync(MigratingCluster.Rollback);
        await cluster.VerifyAsync(MigratingCluster.Etcd);

        await cluster.KillAtAsync(cluster.Migrate, host, toStore);
        await cluster.RunAsync(cluster.Migrate);
        await cluster.VerifyAsync(cluster.Image.Name);

        if (toEtcd is not null)
            await cluster.KillAtAsync(MigratingCluster.Rollback, host, toEtcd);
        await cluster.RunAsync(MigratingCluster.Rollback);
        await cluster.VerifyAsync(MigratingCluster.Etcd);
    }

    /// <summary>The host that reports a step, and its output in each direction if the step exists there.</summary>
    sealed record Step(int Host, string ToStore, string? ToEtcd);
}
