using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Planning;
using Store.Backup.Restore;
using Store.Backup.Verification;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

/// <summary>Tests how damage becomes known, what the agent does about it, and how the holes are reported.</summary>
public sealed class HoleTests
{
    const double Minute = 1.0 / 60;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    public async Task Damage_that_a_verification_finds_is_known_to_other_processes_until_it_is_repaired(Layout layout)
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { Layout = layout };
        List<Manifest> taken = [];
        for (var i = 0; i < 4; i++)
        {
            backups.Machine.Put("key");
            taken.Add(await backups.TakeNextAsync(Token));
        }
        var part = BackupName.Locate(taken[2], 0).Name;
        target.Objects[part][^1] ^= 1;
        var reader = new BackupReader(target, null) { DamageCatalog = backups.Catalog };
        var verifier = new RestoreVerifier(new(target, null), reader, backups.Scratch, TimeProvider.System);

        Assert.NotNull((await verifier.RunAsync(BackedUpMachine.DirectoryPath, null, Token)).Problem);
        await backups.Catalog.CollectGarbageAsync(BackedUpMachine.DirectoryPath, OrphanTracker.None, Token);
        var content = await new BackupCatalog(target, null).ReadAsync("", Token);
        Assert.Equal(taken[1].To, Assert.Single(BackupSet.FindAll(content)).Revision);
        Assert.NotNull(ChainDamage.Find(content, taken[3].To, verification: null));

        target.Objects[part][^1] ^= 1;
        content = await new BackupCatalog(target, null).ReadAsync("", Token);
        Assert.Equal(taken[3].To, Assert.Single(BackupSet.FindAll(content)).Revision);
        Assert.Null(ChainDamage.Find(content, taken[3].To, verification: null));
    }

    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Merged)]
    public async Task An_inspection_finds_a_missing_part_without_writing(Layout layout)
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { Layout = layout };
        var full = await backups.TakeFullAsync(Token);
        backups.Machine.Put("key");
        var lost = await backups.TakeNextAsync(Token);
        target.Objects.TryRemove(BackupName.ForPart(BackedUpMachine.DirectoryPath, lost.Id, 0), out _);
        var count = target.Objects.Count;

        var content = await new BackupCatalog(target, null).InspectAsync(Token);

        Assert.Equal((full.To, count), (Assert.Single(BackupSet.FindAll(content)).Revision, target.Objects.Count));
    }

    [Fact]
    public void Only_damage_since_the_latest_full_backup_requires_a_new_one()
    {
        Manifest[] intact = [Full(10), Incremental(10, 20, at: 1)];
        var failed = new VerificationResult(Time(1), default, 20, true, "wrong hash") { FullBackup = intact[0].Id };
        var unreadable = new BackupException(BackupFailure.Damaged, "damaged")
        {
            ManifestName = BackupName.ForManifest(Incremental(20, 30)),
        };
        bool IsDamaged(params Manifest[] later) =>
            new[]
            {
                ChainDamage.Find(new([.. intact, .. later], []) { Damaged = [Incremental(20, 30)] }, 40, null),
                ChainDamage.Find(new([.. intact, Incremental(30, 40), .. later], []), 40, null),
                ChainDamage.Find(new([.. intact, .. later], [unreadable]), 40, null),
                ChainDamage.Find(new([.. intact, .. later], []), 40, failed),
            }
                .Select(damage => damage is not null)
                .Distinct()
                .Single();

        Assert.True(IsDamaged());
        Assert.False(IsDamaged(Full(40, at: 2) with { Sequence = 1 }));
    }

    /// <summary>The first case is a shadow's gap, and the second follows a damaged backup.</summary>
    [Theory]
    [InlineData(28, null)]
    [InlineData(-1, 29L)]
    public void A_short_hole_ends_the_window_and_cannot_be_restored(long compacted, long? previous)
    {
        Manifest[] backups =
        [
            Full(10),
            Incremental(10, 20, at: Minute),
            Full(30, at: 2 * Minute, compacted) with
            {
                History = "next",
                Sequence = 1,
                Previous = previous,
            },
        ];

        var hole = Assert.Single(RecoveryHole.FindAll(RecoveryWindow.FindAll(backups)));

        Assert.Equal(new RecoveryHole(Time(Minute), Time(2 * Minute), 21, 29), hole);
        Assert.Null(RecoveryPlan.Find(backups, new RecoveryTarget.Time(Time(1.5 * Minute)), out _));
        Assert.Null(RecoveryPlan.Find(backups, new RecoveryTarget.Revision(25), out _));
        Assert.Equal(20, RecoveryPlan.Find(backups, new RecoveryTarget.Time(hole.From), out _)!.Until);
        Assert.Equal(30, RecoveryPlan.Find(backups, new RecoveryTarget.Time(hole.Until), out _)!.Until);
    }

    [Fact]
    public void The_periods_between_daily_full_backups_are_not_holes() =>
        Assert.Empty(
            RecoveryHole.FindAll(
                RecoveryWindow.FindAll([Full(10), Full(20, at: 24), Full(30, at: 48), Incremental(30, 40, at: 49)])
            )
        );
}
