using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Kills <c>store kubeadm</c> on all hosts at each of its steps. These tests take about half an hour, so they run only
/// in <c>make soak</c>. KUBEADM_STEPS selects the steps whose descriptions match a regular expression.
/// </summary>
[Collection(KubeadmHosts.Collection)]
public sealed class KubeadmInterruptionTests(ITestOutputHelper output)
{
    /// <summary>The host that reports a step, and its output in each direction if the step exists there.</summary>
    static readonly (int Host, string ToStore, string? ToEtcd)[] Steps =
    [
        (1, "[image]", "[image]"),
        (1, "copied etcd cluster", null),
        (1, "is now read-only", "is now read-only"),
        (1, "verified", "with etcdutl"),
        (1, "[stop]", "[stop]"),
        (1, "[keep]", "[keep]"),
        (1, "[start]", "[start]"),
        (1, "[config]", "[config]"),
        (1, "[handover]", "[handover]"),
        (2, "[ready]", "[ready]"),
        (2, "[stop]", "[stop]"),
        (2, "[join]", "[join]"),
        (2, "[promote]", "[promote]"),
        (3, "[handover]", "[handover]"),
    ];

    [Fact(Explicit = true)]
    public Task After_a_kill_at_any_step_both_resuming_and_rolling_back_work() =>
        MigratingCluster.UseAsync(output, async cluster =>
        {
            var selected = new System.Text.RegularExpressions.Regex(
                Environment.GetEnvironmentVariable("KUBEADM_STEPS") ?? "",
                default,
                TimeSpan.FromSeconds(1)
            );
            var removal = (Host: 1, ToStore: "[remove]", ToEtcd: (string?)"[remove]");
            foreach (var step in cluster.Hosts.Length > 1 ? [.. Steps, removal] : Steps)
            {
                if (step.Host <= cluster.Hosts.Length && selected.IsMatch($"cp{step.Host} {step.ToStore}"))
                    await InterruptAsync(cluster, cluster.Hosts[step.Host - 1], step.ToStore, step.ToEtcd);
            }
        });

    [Fact(Explicit = true)]
    public Task A_store_that_does_not_start_is_rolled_back_to_the_kept_data() =>
        MigratingCluster.UseAsync(output, async cluster =>
        {
            // A foreign file in the copy makes the member reject its data directory.
            using (
                cluster.First.Start(
                    "cd /var/lib/etcd; until [ -e migration/verified ]; do sleep 0.02; done; touch"
                        + " migration/staged/member/foreign"
                )
            )
                await cluster.KillAtAsync(cluster.Migrate, cluster.First, "the new member to serve");

            await cluster.RunAsync($"{MigratingCluster.Rollback} --discard-writes");

            await cluster.VerifyAsync(MigratingCluster.Etcd);
            await cluster.First.RunAsync("test -d /var/lib/etcd/previous-storecluster-*/member");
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
}
