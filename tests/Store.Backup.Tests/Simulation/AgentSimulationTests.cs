using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Protocol;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Runs three agents through weeks of bursts and quiet hours, with crashes, leader changes, an upgrade, removed history
/// and a faulty bucket. Whatever an agent reports as recoverable must restore to the state that the cluster had.
/// </summary>
[AlsoInSoak(Shard.Backups)]
public sealed class AgentSimulationTests
{
    public static TheoryData<int> Runs =>
        [.. Seeds.For(fixedCount: 2, newCount: 2, soakCount: 30, 158206216, 158206208)];

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task Every_reported_recovery_point_restores_to_the_state_of_the_model(int seed)
    {
        var random = new Random(seed);
        var keys = new[] { null, KeyFiles.Symmetric, KeyFiles.Pair }[random.Next(3)];
        var kind = random.Next(4);
        await using var cluster = new SimulatedCluster(seed, keys, clock =>
            new(clock) { HasConditionalWrites = kind != 0, LockPeriod = TimeSpan.FromHours(kind == 1 ? 30 : 0) }
        );
        cluster.FeatureLevel = random.Next(2) == 0 ? FeatureLevels.First : FeatureLevels.Newest;
        var run = new Run(cluster, random);
        for (var end = cluster.Now.AddDays(15); cluster.Now < end; )
        {
            await run.PhaseAsync();
            await run.CheckAsync();
        }
        await run.FinishAsync();
    }

    sealed class Run(SimulatedCluster cluster, Random random)
    {
        const int Leases = 4;
        const string HoldName = "kept";

        /// <summary>The default recovery window, less the time by which a standby's status can lag.</summary>
        static readonly TimeSpan Window = TimeSpan.FromDays(6) - TimeSpan.FromHours(6);

        readonly Dictionary<long, string> keys = [];
        readonly Dictionary<Position, string> leases = [];

        /// <summary>Each revision with the time of the tick after which it was written.</summary>
        readonly List<(DateTimeOffset Time, long Revision)> writes = [];
        readonly List<(DateTimeOffset Time, long Revision)> reported = [];
        (string Id, long Revision)? held;

        Machine Machine => cluster.Machine;

        public async Task PhaseAsync()
        {
            var failureRate = new[] { 0, 0, 0.01, 0.1 }[random.Next(4)];
            cluster.FullDuration = TimeSpan.FromSeconds(random.Next(3) == 0 ? random.Next(200) : 0);
            if (random.Next(8) == 0)
                cluster.FeatureLevel = FeatureLevels.Newest;
            if (held is null && cluster.Agents[0].Status.LastFull is { } last)
                cluster.Agents.ForEach(agent => agent.State.RequestFull(last.Id, cluster.Now, HoldName));
            var isBurst = random.Next(3) == 0;
            for (var ticks = isBurst ? random.Next(40, 140) : random.Next(4, 14); ticks > 0; ticks--)
            {
                for (var count = random.Next(isBurst ? 1 : 0, 3); count >= 0; count--)
                    Change();
                await DisturbAsync(failureRate);
                await cluster.TickAsync(TimeSpan.FromSeconds(isBurst ? 2 : random.Next(60, 4 * 3600)));
                Record();
            }
        }

        public async Task CheckAsync()
        {
            if (reported is [])
                return;
            Assert.DoesNotContain((await cluster.ReadAsync()).All.SelectMany(backup => backup.Forks ?? []), fork =>
                fork.IsClone
            );
            var (latest, plan) = await cluster.RestoreAsync(new RecoveryTarget.Latest());
            AssertMatches(latest, plan);
            Assert.True(
                plan.Until >= reported[^1].Revision,
                $"{plan.Until} is before reported {reported[^1].Revision}"
            );
            var recent = reported.FindAll(each => cluster.Now - each.Time < Window);
            foreach (var (time, revision) in recent.Shuffle(random).Take(2))
            {
                var (byRevision, revisionPlan) = await cluster.RestoreAsync(new RecoveryTarget.Revision(revision));
                Assert.Equal(revision, revisionPlan.Until);
                AssertMatches(byRevision, revisionPlan);
                // An agent reports that every write before the time can be restored, and a restore has no later one.
                var (byTime, timePlan) = await cluster.RestoreAsync(new RecoveryTarget.Time(time));
                Assert.Equal(writes.FindLast(write => write.Time < time).Revision, timePlan.Until);
                AssertMatches(byTime, timePlan);
            }
        }

        /// <summary>Without faults, the agents catch up and clean up.</summary>
        public async Task FinishAsync()
        {
            (cluster.FeatureLevel, cluster.FullDuration) = (FeatureLevels.Newest, TimeSpan.Zero);
            for (var hours = 0; hours < 48; hours++)
            {
                await DisturbAsync(failureRate: 0, isCalm: true);
                await cluster.TickAsync(TimeSpan.FromHours(1));
                Record();
            }
            await CheckAsync();
            Assert.All(cluster.Agents, agent => Assert.Equal(cluster.Now, agent.Status.RecoverableTo));
            var content = await cluster.ReadAsync();
            Assert.Empty(content.Unusable);
            Assert.InRange(
                content.Backups.Count(backup =>
                    backup.IsInLog && backup.History == content.Backups.MaxBy(each => each.Sequence)!.History
                ),
                0,
                2
            );
            // The marker is outside the backup sets, and agents never remove it.
            var inSets = cluster.Bucket.Objects.Where(stored => stored.Name != EncryptionMarker.Name).ToList();
            Assert.DoesNotContain(Orphans.Find(inSets, content), name =>
                cluster.Now - cluster.Bucket.Objects.Single(stored => stored.Name == name).Modified
                > TimeSpan.FromHours(45)
            );
            var (id, revision) = Assert.NotNull(held);
            Assert.Contains(content.Backups, backup => backup.Id == id && backup.To == revision);
        }

        void Change()
        {
            var (key, revision) = ($"key-{random.Next(20)}", cluster.Position.Revision);
            // The member keeps the history that has not been backed up, except in a long outage.
            var removable = random.Next(10) == 0 ? revision : reported.LastOrDefault().Revision;
            _ = random.Next(20) switch
            {
                < 11 => Machine.Put(key, $"{revision}"),
                < 13 => Machine.Put(key, $"{revision}", lease: random.Next(1, Leases + 1)),
                < 15 => Machine.Delete(key),
                < 17 => Machine.Grant(random.Next(1, Leases + 1), ttl: random.Next(10, 1000)),
                < 19 => Machine.Revoke(random.Next(1, Leases + 1)),
                _ => Machine.Compact(Math.Max(1, removable)),
            };
            keys[cluster.Position.Revision] = KeysOf(Machine);
            leases[cluster.Position] = LeasesOf(Machine);
            writes.Add((cluster.Now, cluster.Position.Revision));
        }

        async Task DisturbAsync(double failureRate, bool isCalm = false)
        {
            if (!isCalm && random.Next(60) == 0)
                cluster.Leader = (ulong)random.Next(1, 4);
            for (var i = 0; i < cluster.Agents.Count; i++)
            {
                if (!isCalm && random.Next(300) == 0)
                    cluster.Agents[i].Connection.Dispose();
                if (cluster.Agents[i].Connection.IsDead && (isCalm || random.Next(15) == 0))
                    await cluster.RestartAsync(i);
                (cluster.Agents[i].Connection.FailureRate, cluster.Agents[i].Connection.CrashRate) = (
                    failureRate,
                    0.03
                );
            }
        }

        void Record()
        {
            foreach (var status in cluster.Agents.Select(agent => agent.Status).OrderBy(status => status.RecoverableTo))
            {
                if (status.RecoverableTo is { } time && time > reported.LastOrDefault().Time)
                    reported.Add((time, status.RecoverableRevision));
                if (status.Holds is [var hold, ..])
                    held ??= (hold.Backup.Id, hold.Backup.Revision);
            }
        }

        void AssertMatches(Machine restored, RecoveryPlan plan)
        {
            Assert.Equal(keys[plan.Until], KeysOf(restored));
            if (plan.IsExact)
                Assert.Equal(leases[plan.State.Position], LeasesOf(restored));
        }

        static string KeysOf(Machine machine) => string.Join(' ', Machine.Decoded(machine.Range("\0", "\0")));

        static string LeasesOf(Machine machine) =>
            string.Join(
                ' ',
                Enumerable.Range(1, Leases).Select(id => machine.State.FindLease(new(id))?.GrantedSeconds)
            );
    }
}
