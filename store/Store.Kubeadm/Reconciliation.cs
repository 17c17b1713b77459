using Store.Client;
using Store.Protocol.Etcdserverpb;

namespace Store.Kubeadm;

/// <summary>
/// Repairs a cluster whose node already runs the requested server. kubeadm's configuration is part of the cluster's
/// data, so restoring an older snapshot makes it select the other server again. A node that then tries to join fails
/// and leaves a learner behind, which blocks all later joins.
/// </summary>
sealed class Reconciliation(Datastore cluster, ControlPlane controlPlane, StepReporter progress, bool isDryRun)
{
    /// <summary>The time in which the learner of a join that is in progress can be expected to start.</summary>
    static readonly TimeSpan JoinTime = TimeSpan.FromSeconds(30);

    /// <param name="repair">Returns the configuration that selects the running server.</param>
    public async Task ConfigureAsync(ServerImage running, Func<KubeadmConfiguration, KubeadmConfiguration> repair)
    {
        var isChanged = false;
        await progress.RetryAsync("the API server", async () =>
            isChanged = await controlPlane.ConfigureAsync(repair, isDryRun)
        );
        if (isChanged)
            progress.Step(
                "config",
                $"{(isDryRun ? "would set" : "set")} the etcd image in kubeadm's configuration to {running}"
            );
    }

    /// <summary>Removes the learners that have never started. They have no data and no vote.</summary>
    public async Task RemoveStrayLearnersAsync()
    {
        var suspects = (await cluster.MembersAsync()).Where(IsUnstarted).Select(member => member.ID).ToList();
        var deadline = DateTime.UtcNow + JoinTime;
        List<Member> strays = [];
        await progress.WaitAsync("a learner to start", async () =>
        {
            strays =
            [
                .. (await cluster.MembersAsync()).Where(member => IsUnstarted(member) && suspects.Contains(member.ID)),
            ];
            return strays is [] || DateTime.UtcNow > deadline;
        });
        await using var records = new NodeRecords(cluster, name: "");
        var migrating = (await records.ReadOthersAsync()).Select(record => record.PeerUrl).ToList();
        foreach (var stray in strays.Where(member => !member.PeerURLs.Intersect(migrating).Any()))
        {
            // A learner reports its start only when it has received the data, which can take a long time.
            if (TcpProbe.Accepts(stray.PeerURLs[0]))
                progress.Warn(
                    $"the learner at {stray.PeerURLs[0]} has not finished joining; if its join has failed, run `kubeadm"
                        + " reset` on that node, and then this command again"
                );
            else
                await RemoveAsync(stray);
        }
    }

    async Task RemoveAsync(Member stray)
    {
        progress.Step(
            "remove",
            $"{(isDryRun ? "would remove" : "removing")} the learner at {stray.PeerURLs[0]}, which has never started"
        );
        if (isDryRun)
            return;
        // The command on another node may remove it first.
        await progress.RetryAsync("the learner to be removed", async () =>
        {
            if ((await cluster.MembersAsync()).Any(member => member.ID == stray.ID && IsUnstarted(member)))
                await cluster.RemoveAsync(stray.ID);
        });
    }

    static bool IsUnstarted(Member member) => member is { IsLearner: true, ClientURLs.Count: 0 };
}
