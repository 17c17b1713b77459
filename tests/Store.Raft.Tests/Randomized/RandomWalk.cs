using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Recovery;

namespace Store.Raft.Tests;

/// <summary>
/// Runs a cluster under random faults: lost, duplicated and reordered messages, slow disks, crashes with pending
/// writes, network partitions, log compaction and membership changes. The checker runs after every step. At the end,
/// all faults are healed and the cluster must converge.
/// </summary>
sealed class RandomWalk
{
    const int MaxMembers = 7;

    readonly TestCluster cluster;
    readonly ClusterChecker checker;
    readonly Random random;
    readonly List<(int Weight, Action Act)> actions;
    readonly int weights;
    int commands;
    LogEnd? lastRemoval;

    public RandomWalk(int seed, bool readsCompactedEntries)
    {
        cluster = new(voters: seed % 4 == 0 ? 5 : 3, seed, o =>
            o with
            {
                MaxAppendBytes = 100,
                MaxInflightAppends = 3,
                MaxCommittedBytes = 150,
                ReadsCompactedEntries = readsCompactedEntries,
            }
        );
        random = cluster.Random;
        checker = new(cluster);
        cluster.ReadyProcessed = checker.OnReady;
        cluster.MessageSent = (message, _) => checker.OnMessageSent(message);
        foreach (var id in cluster.Members.Keys)
            cluster.SlowDisks.Add(id);
        actions =
        [
            (300, Deliver),
            (150, () => cluster.ProcessReady(RandomMember())),
            (120, () => RandomMember().Sync(random.Next(1, 4))),
            (60, () => RandomMember().Node.Tick()),
            (25, Propose),
            (8, cluster.ServeSnapshots),
            (2, cluster.Heal),
            // Each seed assigns different weights to these actions, because equal weights rarely reach states that
            // require a long sequence of specific actions.
            (RandomWeight(10), () => checker.RequestRead(RandomMember())),
            (RandomWeight(4), Crash),
            (RandomWeight(1), LoseLog),
            (RandomWeight(3), Cut),
            (RandomWeight(3), Compact),
            (RandomWeight(3), ChangeMembership),
            (RandomWeight(2), () => RandomMember().Node.TransferLeadership(RandomMember().Id)),
            (RandomWeight(2), () => RandomMember().Node.ReportUnreachable(RandomMember().Id)),
            (RandomWeight(2), () => RandomMember().Node.Campaign()),
        ];
        if (readsCompactedEntries)
            actions.AddRange(
                (40, () => RandomMember().ServeLogReads(maxEntries: random.Next(8))),
                (RandomWeight(5), Compact)
            );
        weights = actions.Sum(a => a.Weight);
    }

    public int CommittedCount => checker.CommittedCount;

    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            var roll = random.Next(weights);
            actions.First(a => (roll -= a.Weight) < 0).Act();
            checker.CheckLeaders();
        }
        HealAndConverge();
    }

    int RandomWeight(int weight) => weight * random.Next(4);

    TestMember RandomMember() => cluster.Members.Values.ElementAt(random.Next(cluster.Members.Count));

    TestMember LeaderOrRandomMember() => random.Next(4) > 0 ? cluster.Leader ?? RandomMember() : RandomMember();

    void Deliver()
    {
        if (cluster.InFlight.Count == 0)
            return;
        // Prefer old messages so that most exchanges make progress.
        var at = random.Next(random.Next(5) > 0 ? Math.Min(4, cluster.InFlight.Count) : cluster.InFlight.Count);
        var message = cluster.InFlight[at];
        var outcome = random.Next(40);
        if (outcome != 0)
            cluster.InFlight.RemoveAt(at);
        if (outcome != 1 && cluster.Members.TryGetValue(message.To, out var member))
            member.Node.Step(message);
    }

    void Propose()
    {
        var commands = Enumerable
            .Range(0, random.Next(1, 4))
            .Select(_ => TestCluster.Command($"command {++this.commands}"));
        LeaderOrRandomMember().Node.Propose([.. commands]);
    }

    void Crash() => cluster.Restart(RandomMember().Id, written: random.Next(3));

    /// <summary>
    /// Discards a random member's log, unless another member is recovering or has not applied the last removal. In the
    /// latter case, the removed member may have the only other copy of a committed entry, and the recovery must wait.
    /// </summary>
    void LoseLog()
    {
        var members = cluster.Members.Values;
        if (members.Any(m => m.Disk.HardState.Recovering || m.Node.Recovery != RecoveryPhase.None))
            return;
        var victim = RandomMember();
        if (members.All(member => member == victim || HasAppliedLastRemoval(member)))
            cluster.LoseLog((int)victim.Id.Value);
    }

    bool HasAppliedLastRemoval(TestMember member) =>
        lastRemoval is null || member.Applied.Any(entry => new LogEnd(entry.Term, entry.Index) == lastRemoval);

    void Cut()
    {
        if (random.Next(2) == 0)
            cluster.Isolate((int)RandomMember().Id.Value);
        else
            cluster.Cut((int)RandomMember().Id.Value, (int)RandomMember().Id.Value);
    }

    void Compact()
    {
        var member = RandomMember();
        var first = member.Node.Status.FirstIndex.Value;
        if (member.AppliedIndex.Value > first)
            member.Compact(new((ulong)random.NextInt64((long)first, (long)member.AppliedIndex.Value + 1)));
    }

    void ChangeMembership()
    {
        if (cluster.Leader is not { } leader)
            return;
        var config = leader.Node.Status.Config;
        switch (random.Next(4))
        {
            case 0 when cluster.Members.Count < MaxMembers:
                var id = cluster.Members.Count + 1;
                if (
                    leader.Node.Propose([
                        TestCluster.Change(
                            random.Next(2) == 0 ? ConfigChangeKind.AddLearner : ConfigChangeKind.AddVoter,
                            id
                        ),
                    ]) != ProposeError.None
                )
                    return;
                cluster.SlowDisks.Add(cluster.Add(new((ulong)id), MembershipConfig.Empty).Id);
                break;
            case 1 when !config.Learners.IsEmpty:
                leader.Node.Propose([TestCluster.Change(ConfigChangeKind.Promote, (int)config.Learners[0].Value)]);
                break;
            case 2 when config.Voters.Count > 2:
                var removed = (int)config.Voters[random.Next(config.Voters.Count)].Value;
                if (leader.Node.Propose([TestCluster.Change(ConfigChangeKind.Remove, removed)]) == ProposeError.None)
                    lastRemoval = new LogEnd(leader.Node.Status.LastTerm, leader.Node.Status.LastIndex);
                break;
            case 3:
                leader.Node.Propose([
                    TestCluster.Change(ConfigChangeKind.Update, (int)config.Voters[0].Value),
                    TestCluster.Command("beside"),
                ]);
                break;
        }
    }

    void HealAndConverge()
    {
        cluster.Heal();
        cluster.SlowDisks.Clear();
        foreach (var member in cluster.Members.Values)
            member.Sync();
        for (var i = 0; i < 20 && (i < 3 || cluster.Leader is null); i++)
            cluster.Tick(20);
        var leader = cluster.Leader
            ?? throw new InvariantException(
                $"no leader after healing: {string.Join('\n', cluster.Members.Values.Select(m => m.Node.Status))}"
            );
        Invariant.Require(leader.Node.Propose([TestCluster.Command("the last")]) == ProposeError.None);
        cluster.Tick(30);
        Invariant.Require(cluster.Leader!.AppliedCommands[^1] == "the last");
        checker.CheckConverged();
    }
}
