using System.Security.Cryptography;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.State.Leases;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Generates random writes, leases and compactions, and takes incremental backups that are merged periodically.
/// Verifies that each restored state matches the original.
/// </summary>
[AlsoInSoak(Shard.Models)]
public sealed class PointInTimeTests
{
    const int Steps = 600;

    public static TheoryData<int> Histories => [.. Seeds.For(fixedCount: 3, newCount: 1, soakCount: 40)];

    [Theory]
    [MemberData(nameof(Histories))]
    public async Task A_restored_state_matches_the_original_state_at_that_revision(int seed)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var random = new Random(seed);
        var keys = new[] { null, KeyFiles.Symmetric, KeyFiles.Pair }[seed % 3];
        var upgrade = new[] { 0, Steps / 2, Steps }[(seed % 3 + (seed - 1) / 3 % 3) % 3];
        using var backups = new BackedUpMachine(keys, seed == 1 ? null : new MemoryTarget())
        {
            Layout = Layout.Files,
            // With a low limit, some merges rewrite the backups and other merges pack them unchanged.
            MaxRewriteBytes = seed % 4 < 2 ? MergePolicy.MaxRewriteBytes : 1 << random.Next(18, 22),
        };
        var history = new History(backups, random);
        await history.GenerateAsync(upgrade, cancellationToken);
        for (var i = 0; i < 25; i++)
        {
            var revision = random.NextInt64(2, history.Covered + 1);
            if (!history.IsRecoverable(revision))
            {
                var rejected = await Assert.ThrowsAsync<BackupException>(() =>
                    backups.RestoreAsync(new RecoveryTarget.Revision(revision), cancellationToken)
                );
                Assert.Contains($"no backup contains revision {revision}", rejected.Message, StringComparison.Ordinal);
                continue;
            }
            var restored = await backups.RestoreAsync(new RecoveryTarget.Revision(revision), cancellationToken);
            Assert.Equal((seed, revision, history.StateAt(revision)), (seed, revision, StateHash.Of(restored)));
            Assert.Equal(revision, restored.View.Revision.Value);
            // Every lease that a key references must exist. Otherwise, the key would never expire.
            Assert.Empty(LeasesOfKeys(restored).Where(lease => restored.State.FindLease(new(lease)) is null));
        }
        Assert.True(history.Recoverable > history.Covered / 2);
        await AssertLatestRestoresAsync(backups, history, seed, cancellationToken);
    }

    static async Task AssertLatestRestoresAsync(
        BackedUpMachine backups,
        History history,
        int seed,
        CancellationToken cancellationToken
    )
    {
        var last = await backups.TakeNextAsync(cancellationToken);
        var latest = await backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken);
        Assert.Equal((seed, backups.Machine.View.HashKv(default)), (seed, latest.View.HashKv(default)));
        Assert.Equal(last.KvHash, latest.View.HashKv(default).Hash);
        Assert.Equal(Leases(backups.Machine), Leases(latest));
        Assert.Equal(backups.Machine.View.LiveBytes, latest.View.LiveBytes);
    }

    static IEnumerable<long> LeasesOfKeys(Machine machine) =>
        Machine.Decoded(machine.Range("\0", "\0")).Select(kv => kv.Lease).Where(lease => lease != 0);

    static string Leases(Machine machine) =>
        string.Join(
            ' ',
            Enumerable
                .Range(1, RandomRequests.Leases)
                .Select(id => machine.State.FindLease(new(id)))
                .OfType<LeaseInfo>()
                .Select(lease => $"{lease.Id.Value}:{lease.GrantedSeconds}")
        );

    /// <summary>Generates a random history and records the expected state at each revision.</summary>
    sealed class History(BackedUpMachine backups, Random random)
    {
        readonly RandomRequests requests = new(random);
        readonly Dictionary<long, string> states = [];
        readonly HashSet<long> recoverable = [];
        long captured;

        public long Covered { get; private set; }

        public long Recoverable => recoverable.Count;

        public string StateAt(long revision) => states[revision];

        public bool IsRecoverable(long revision) => recoverable.Contains(revision);

        /// <param name="upgrade">The step at which feature level 2 begins.</param>
        public async Task GenerateAsync(int upgrade, CancellationToken cancellationToken)
        {
            for (var step = 0; step < Steps; step++)
            {
                backups.Layout = step < upgrade ? Layout.Files : Layout.Log;
                // A log moves to the catalog when it is old.
                if (random.Next(250) == 0)
                    backups.Advance(TimeSpan.FromHours(1));
                Step();
                states[backups.Machine.View.Revision.Value] = StateHash.Of(backups.Machine);
                if (random.Next(5) == 0)
                    await RecordAsync(await backups.TakeNextAsync(cancellationToken));
                if (random.Next(150) == 0)
                    await RecordAsync(await backups.TakeFullAsync(cancellationToken));
                // Restart the agent, which loses the data keys that it encrypted with the public key.
                if (random.Next(100) == 0)
                    backups.Connect(backups.Target);
                await backups.MergeAsync(cancellationToken);
            }
        }

        /// <summary>
        /// Records the revisions that a backup makes recoverable. An incremental backup contains every revision since
        /// the previous backup, and a full backup contains every uncompacted revision.
        /// </summary>
        Task RecordAsync(Manifest taken)
        {
            var from = taken.IsFull ? Math.Max(1, taken.Compacted) : captured + 1;
            for (var revision = from; revision <= taken.To; revision++)
                recoverable.Add(revision);
            Covered = captured = taken.To;
            return Task.CompletedTask;
        }

        void Step()
        {
            var machine = backups.Machine;
            var revision = machine.View.Revision.Value;
            switch (random.Next(40))
            {
                case < 16:
                    machine.Run(new() { Put = requests.Put() });
                    break;
                case < 22:
                    machine.Run(new() { DeleteRange = requests.Delete() });
                    break;
                case < 33:
                    machine.Run(new() { Txn = requests.Txn(revision) });
                    break;
                case < 36:
                    machine.Grant(random.Next(1, RandomRequests.Leases + 1), random.Next(10, 1000));
                    break;
                case < 38:
                    machine.Revoke(random.Next(1, RandomRequests.Leases + 1));
                    break;
                case 38:
                    machine.Compact(random.NextInt64(Math.Max(1, revision - 60), revision + 1));
                    break;
                default:
                    machine.State.CompactBatch(random.Next(1, 20));
                    break;
            }
        }
    }

    /// <summary>Hashes every key with its create revision, mod revision, version, value and lease.</summary>
    static class StateHash
    {
        public static string Of(Machine machine)
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            foreach (var keyValue in machine.Range("\0", "\0").KeyValues)
                hash.AppendData(keyValue.Span);
            return Convert.ToHexString(hash.GetHashAndReset());
        }
    }
}
