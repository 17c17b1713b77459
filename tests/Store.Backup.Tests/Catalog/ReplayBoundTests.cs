using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Planning;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class ReplayBoundTests
{
    const long MiB = 1 << 20;

    [Theory]
    [InlineData(1, 256, false)]
    [InlineData(1, 257, true)]
    [InlineData(1000, 1500, false)]
    [InlineData(1000, 1501, true)]
    public void A_full_backup_is_due_when_the_later_changes_outgrow_the_last_one(
        long fullMiB,
        long changesMiB,
        bool isDue
    )
    {
        // Half of the changes precede the full backup, and two agents have stored them.
        var changes = Incremental(50, 150) with { PlainBytes = 2 * changesMiB * MiB };
        Manifest[] backups = [Full(100) with { PlainBytes = fullMiB * MiB }, changes, changes with { Id = "copy" }];

        var next = NextBackup.Decide(
            backups,
            new("", 1, 150, 150, true, true, false),
            BackupSchedule.Default,
            Time(1),
            isFullInProgress: false
        );

        Assert.Equal(isDue, next is NextBackup.Full);
    }

    /// <summary>Within the hour, the policy itself keeps only the first and the last full backup.</summary>
    [Fact]
    public void Retention_keeps_the_full_backups_that_the_bound_needs_and_no_others()
    {
        List<Manifest> backups = [Full(10)];
        for (var i = 1; i < 10; i++)
            backups.AddRange(
                Incremental(10 * i, 10 * i + 10, at: i * 0.02 - 0.01) with
                {
                    PlainBytes = 100 * MiB,
                },
                Full(10 * i + 10, at: i * 0.02)
            );
        var policy = RetentionPolicy.Default with { MinFullBackups = 1 };

        List<Manifest> kept = [.. backups.Except(Retention.Expired(backups, policy))];

        Assert.Equal([10, 30, 50, 70, 90, 100], kept.Where(backup => backup.IsFull).Select(full => full.To));
        Assert.Empty(Retention.Expired(kept, policy));
    }
}
