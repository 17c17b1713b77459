using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>A restore never returns an older state in place of one whose backup is unusable or missing.</summary>
public sealed class SkippedBackupTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static MatrixTheoryData<Layout, string> Faults =>
        new([Layout.Files, Layout.Log, Layout.Merged], ["manifest", "content", "unreadable", "deleted"]);

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task Neither_the_time_of_a_lost_backup_nor_a_later_one_can_be_restored(Layout layout, string fault)
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { Layout = layout };
        List<Manifest> taken = [];
        for (var i = 0; i < 4; i++)
        {
            backups.Machine.Put("a", $"{i}");
            taken.Add(await backups.TakeNextAsync(Token));
        }

        Damage(target, taken[2], fault);

        await AssertRejectedAsync(backups, new RecoveryTarget.Latest());
        await AssertRejectedAsync(backups, new RecoveryTarget.Time(taken[3].Time));
        await AssertRejectedAsync(backups, new RecoveryTarget.Time(taken[2].Time));
        Assert.Equal("a=0", (await backups.RestoreAsync(new RecoveryTarget.Time(taken[0].Time), Token)).Dump());
        Assert.Equal("a=1", (await backups.RestoreAsync(new RecoveryTarget.Revision(taken[1].To), Token)).Dump());
    }

    /// <summary>The next backup has all leases and users, so only the times before it are lost.</summary>
    [Fact]
    public async Task A_deleted_backup_without_a_new_revision_is_noticed_in_the_log()
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target);
        var full = await backups.TakeFullAsync(Token);
        backups.Machine.Grant(7);
        var lost = await backups.TakeNextAsync(Token);
        backups.Machine.Put("a", "1");
        await backups.TakeNextAsync(Token);

        Damage(target, lost, "deleted");

        await AssertRejectedAsync(backups, new RecoveryTarget.Time(lost.Time));
        Assert.Equal("", (await backups.RestoreAsync(new RecoveryTarget.Time(full.Time), Token)).Dump());
        Assert.NotNull((await backups.RestoreAsync(new RecoveryTarget.Latest(), Token)).State.FindLease(new(7)));
    }

    /// <summary>The log continues past a full backup, so the next slot is named after an earlier position.</summary>
    [Theory]
    [InlineData("manifest")]
    [InlineData("unreadable")]
    [InlineData("truncated")]
    public async Task An_unusable_slot_that_starts_before_a_full_backup_blocks_a_restore_until_it_is_replaced(
        string fault
    )
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target);
        await backups.TakeFullAsync(Token);
        backups.Machine.Put("a", "1");
        var before = await backups.TakeNextAsync(Token);
        backups.Machine.Put("a", "2");
        await backups.TakeFullAsync(Token);
        backups.Machine.Put("a", "3");
        var slot = await backups.TakeAfterAsync(before, usesSlot: true, Token);

        Damage(target, slot!, fault);

        await AssertRejectedAsync(backups, new RecoveryTarget.Latest());
        await AssertRejectedAsync(backups, new RecoveryTarget.Time(slot!.Time));
        await backups.TakeAfterAsync(before, usesSlot: false, Token);
        Assert.Equal("a=3", (await backups.RestoreAsync(new RecoveryTarget.Latest(), Token)).Dump());
    }

    [Fact]
    public async Task An_unusable_slot_that_precedes_a_full_backup_does_not_block_it()
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target);
        await backups.TakeFullAsync(Token);
        backups.Machine.Put("a", "1");
        var slot = await backups.TakeNextAsync(Token);
        var full = await backups.TakeFullAsync(Token);
        target.Objects[BackupName.ForManifest(full)] = ManifestSerializer.Write(
            full with
            {
                Previous = slot.To,
            },
            key: null
        );

        Damage(target, slot, "manifest");

        Assert.Equal("a=1", (await backups.RestoreAsync(new RecoveryTarget.Latest(), Token)).Dump());
    }

    static void Damage(MemoryTarget target, Manifest backup, string fault)
    {
        var name = BackupName.ForManifest(backup);
        switch (fault)
        {
            case "manifest":
                target.Objects[name][10] ^= 1;
                break;
            case "content":
                target.Objects[BackupName.Locate(backup, 0).Name][^1] ^= 1;
                break;
            case "truncated":
                target.Objects[name] = target.Objects[name][..^1];
                break;
            case "unreadable":
                target.Lost.Add(name);
                break;
            default:
                target.Objects.TryRemove(name, out _);
                break;
        }
    }

    static async Task AssertRejectedAsync(BackedUpMachine backups, RecoveryTarget target) =>
        Assert.Equal(
            BackupFailure.Damaged,
            (await Assert.ThrowsAsync<BackupException>(() => backups.RestoreAsync(target, Token))).Failure
        );
}
