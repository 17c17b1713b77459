using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class LogMergeTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Original_backups_are_merged_in_the_log_and_an_old_log_moves_to_the_catalog()
    {
        Assert.Null(Next(at: 0, Slots(0, 31)));
        Assert.Equal((0, 32, Placement.Log), Next(at: 0, Slots(0, 32)));
        Assert.Equal((0, 3, Placement.Catalog), Next(at: 1, Slots(0, 3)));
    }

    [Fact]
    public void A_run_ends_at_a_gap_and_at_another_key()
    {
        var rotated = Slots(5, 40).Select(backup => backup with { KeyId = "new" });
        Assert.Equal((6, 40, Placement.Log), Next(at: 0, [.. Slots(0, 5), .. Slots(6, 40)]));
        Assert.Equal((0, 5, Placement.Catalog), Next(at: 1, [.. Slots(0, 5), .. Slots(6, 40)]));
        Assert.Equal((5, 40, Placement.Log), Next(at: 0, [.. Slots(0, 5), .. rotated]));
        Assert.Equal((0, 5, Placement.Catalog), Next(at: 1, [.. Slots(0, 5), .. rotated]));
    }

    [Theory]
    [InlineData(1, MergePolicy.MaxRewriteBytes)]
    [InlineData(2, MergePolicy.MaxRewriteBytes)]
    [InlineData(3, 0)]
    [Tier2]
    public async Task Every_state_of_two_overlapping_agents_survives_merges_and_garbage_collection(
        int seed,
        long maxRewriteBytes
    )
    {
        var random = new Random(seed);
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { MaxRewriteBytes = maxRewriteBytes };
        var full = await backups.TakeFullAsync(Token);
        Manifest[] ends = [full, full];
        List<(DateTimeOffset Time, string State)> expected = [];
        for (var i = 1; i <= 50; i++)
        {
            _ = random.Next(4) switch
            {
                0 => backups.Machine.Grant(i),
                1 => default,
                _ => backups.Machine.Put($"key{random.Next(3)}", $"{i}"),
            };
            var agent = random.Next(2);
            ends[agent] = (await backups.TakeAfterAsync(ends[agent], usesSlot: agent == 0, Token))!;
            expected.Add((backups.Now, Describe(backups.Machine)));
            await MergeAndKeepSourcesAsync();
        }
        backups.Advance(TimeSpan.FromHours(1));
        await MergeAndKeepSourcesAsync();
        await backups.Catalog.CollectGarbageAsync(BackedUpMachine.DirectoryPath, OrphanTracker.None, Token);

        Assert.Contains((await backups.Catalog.ReadAsync("", Token)).Backups, backup => backup.Level == 2);
        foreach (var (time, state) in expected)
            Assert.Equal(
                (time, state),
                (time, Describe(await backups.RestoreAsync(new RecoveryTarget.Time(time), Token)))
            );

        async Task MergeAndKeepSourcesAsync()
        {
            var before = new MemoryTarget(target);
            while (await backups.MergeAsync(Token)) { }
            foreach (var (name, content) in before.Objects)
                target.Objects[name] = content;
        }

        static string Describe(Machine machine) =>
            $"{machine.Dump()} {Enumerable.Range(1, 50).Count(id => machine.State.FindLease(new(id)) is not null)}";
    }

    /// <summary>A slot is named after its start, so a merged backup that ends within it would hide it.</summary>
    [Fact]
    public async Task A_merge_does_not_end_within_the_slot_of_another_agent()
    {
        using var backups = new BackedUpMachine(KeyFiles.Symmetric, new MemoryTarget());
        var full = await backups.TakeFullAsync(Token);
        backups.Machine.Put("a", "1");
        await backups.TakeAfterAsync(full, usesSlot: false, Token);
        var secret = Encoding.ASCII.GetBytes([.. KeyFiles.Secret.Reverse()]);
        backups.Rotate(new(secret, secret));
        backups.Machine.Put("a", "2");
        await backups.TakeAfterAsync(full, usesSlot: true, Token);
        backups.Advance(TimeSpan.FromHours(1));

        while (await backups.MergeAsync(Token)) { }
        await backups.Catalog.CollectGarbageAsync(BackedUpMachine.DirectoryPath, OrphanTracker.None, Token);

        Assert.Equal("a=2", (await backups.RestoreAsync(new RecoveryTarget.Latest(), Token)).Dump());
        Assert.Equal("a=1", (await backups.RestoreAsync(new RecoveryTarget.Revision(2), Token)).Dump());
    }

    static List<Manifest> Slots(int from, int to) =>
        [.. Enumerable.Range(from, to - from).Select(i => Streamed(Incremental(i, i + 1), Placement.Slot))];

    static (long From, long To, Placement Placement)? Next(double at, List<Manifest> log) =>
        LogMergePolicy.Next(log, Time(at), canDecrypt: _ => true) is { } batch
            ? (batch.Incrementals[0].From, batch.Incrementals[^1].To, batch.Placement)
            : null;
}
