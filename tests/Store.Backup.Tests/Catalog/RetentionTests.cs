using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class RetentionTests
{
    static string Retained(RetentionPolicy policy, params IReadOnlyList<Manifest> backups) =>
        string.Join(
            ' ',
            backups
                .Except(Retention.Expired(backups, policy))
                .Select(backup => backup.IsFull ? $"{backup.To}" : $"{backup.From}-{backup.To}")
        );

    [Fact]
    public void The_latest_full_backup_of_each_hour_day_and_week_is_retained()
    {
        // Take a full backup every six hours for three weeks. Revision 1 is Monday 00:30, and revision 84 is Sunday
        // 18:30.
        var fulls = Enumerable.Range(0, 84).Select(i => Full(i + 1, at: 6 * i)).ToList();
        Assert.Equal(
            "28 56 72 76 80 82 83 84",
            Retained(new(0, Hourly: 3, Daily: 4, Weekly: 3, MinFullBackups: 1), fulls)
        );
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(0, 2)]
    public void The_last_backup_before_a_long_outage_is_retained_as_a_daily_or_weekly_backup(int daily, int weekly) =>
        Assert.Equal(
            "2 4",
            Retained(
                new(0, Hourly: 1, daily, weekly, MinFullBackups: 1),
                Full(1, at: 0),
                Full(2, at: 6),
                Full(3, at: 20 * 24),
                Full(4, at: 20 * 24 + 6)
            )
        );

    [Fact]
    public void All_revisions_since_the_oldest_hourly_backup_are_retained() =>
        Assert.Equal(
            "1 2 20-30 3",
            Retained(
                new(0, Hourly: 2, Daily: 9, Weekly: 9, MinFullBackups: 1),
                Full(1, at: -24),
                Incremental(1, 2, at: -23),
                Full(2, at: 0),
                Incremental(20, 30, at: 0.5),
                Full(3, at: 1)
            )
        );

    /// <summary>
    /// The clock was set too far ahead during the full backup, so the next incremental backup has an earlier timestamp
    /// than the full backup.
    /// </summary>
    [Fact]
    public void Incremental_backups_after_the_oldest_full_backup_are_retained_regardless_of_timestamps() =>
        Assert.Equal(
            "10 10-20 20-30 30",
            Retained(
                new(0, Hourly: 2, Daily: 0, Weekly: 0, MinFullBackups: 1),
                Incremental(5, 10, at: 0.8),
                Full(10, at: 1),
                Incremental(10, 20, at: 0.9),
                Incremental(20, 30, at: 1.1),
                Full(30, at: 2)
            )
        );

    /// <summary>
    /// A lifecycle rule has moved the oldest backup to an archive tier. The later incremental backups will be needed
    /// when that backup is retrieved from the archive.
    /// </summary>
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void No_backup_expires_while_another_backup_is_temporarily_unreadable(
        bool isTemporarilyUnreadable,
        int expired
    )
    {
        var content = new CatalogContent(
            [Incremental(1, 2, at: 1), Full(2, at: 24)],
            [new(BackupFailure.Damaged, "archived") { IsTemporarilyUnreadable = isTemporarilyUnreadable }]
        );
        Assert.Equal(
            expired,
            Retention.Expired(content, new(0, Hourly: 1, Daily: 0, Weekly: 0, MinFullBackups: 1)).Count
        );
    }

    [Fact]
    public void An_additional_full_backup_removes_no_recovery_point_from_the_first_hour() =>
        Assert.Equal(
            "1 1-2 2-5 4 5",
            Retained(
                new(0, Hourly: 24, Daily: 7, Weekly: 5, MinFullBackups: 2),
                Full(1, at: 0),
                Incremental(1, 2, at: 0.1),
                Incremental(2, 5, at: 0.2),
                Full(3, at: 0.2),
                Full(4, at: 0.3),
                Full(5, at: 0.4)
            )
        );

    /// <summary>
    /// With a full backup every six hours, a two-day recovery window contains nine full backups. Taking seven more full
    /// backups must not shorten the window.
    /// </summary>
    [Fact]
    public void Additional_full_backups_do_not_shorten_the_PITR_window()
    {
        Manifest[] Of(int extra) =>
            [
                .. Enumerable.Range(0, 20).Select(i => Full(10 * (i + 1), at: 6 * i)),
                .. Enumerable.Range(0, 20).Select(i => Incremental(10 * (i + 1), 10 * (i + 2), at: 6 * i + 5.9)),
                .. Enumerable.Range(0, extra).Select(i => Full(i == 0 ? 185 : 195, at: 107 + i)),
            ];
        DateTimeOffset RecoveryWindowStart(RetentionPolicy policy, int extra)
        {
            var backups = Of(extra);
            return RecoveryWindow.FindAll([.. backups.Except(Retention.Expired(backups, policy))])[^1].From;
        }
        RetentionPolicy days = new(PitrDays: 2, Hourly: 0, Daily: 0, Weekly: 0, MinFullBackups: 1),
            hours = new(PitrDays: 0, Hourly: 9, Daily: 0, Weekly: 0, MinFullBackups: 1);
        Assert.Equal((Time(66), Time(66)), (RecoveryWindowStart(days, extra: 0), RecoveryWindowStart(days, extra: 7)));
        Assert.Equal(
            (Time(66), Time(102)),
            (RecoveryWindowStart(hours, extra: 0), RecoveryWindowStart(hours, extra: 7))
        );
    }

    /// <summary>
    /// At a low write rate, a full backup may be the only backup that contains the writes after the last incremental
    /// backup. All later incremental backups then depend on it.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Tier2]
    public void The_whole_PITR_window_can_be_restored_regardless_of_when_full_backups_are_taken(int seed)
    {
        var random = new Random(seed);
        var policy = new RetentionPolicy(PitrDays: 2, Hourly: 0, Daily: 2, Weekly: 1, MinFullBackups: 1);
        List<Manifest> backups = [Full(1)];
        var (revision, end) = (1L, 1L);
        // Keep the last ten minutes of revisions uncompacted.
        var uncompacted = new Queue<long>([1, 1, 1, 1, 1]);
        for (var minute = 2; minute < 6 * 24 * 60; minute += 2)
        {
            revision += random.Next(3);
            uncompacted.Enqueue(revision);
            var compacted = uncompacted.Dequeue() - 1;
            if (random.Next(90) == 0)
            {
                backups.Add(Full(revision, at: minute / 60.0, compacted));
                // Depending on how long the full backup takes to upload, the next incremental backup continues from
                // either the full backup or the previous incremental backup.
                end = random.Next(2) == 0 ? revision : end;
                backups = [.. backups.Except(Retention.Expired(backups, policy))];
                var since = RecoveryWindow.FindAll(backups)[^1].From;
                Assert.True(
                    since <= Time(Math.Max(0, minute / 60.0 - 48)),
                    $"after {minute} minutes, the recovery window starts at {since:u}"
                );
            }
            else if (revision > end)
            {
                backups.Add(Incremental(end, revision, at: minute / 60.0));
                end = revision;
            }
        }
        Assert.InRange(backups.Count(backup => backup.IsFull), 3, 60);
    }

    [Fact]
    public void The_minimum_number_of_full_backups_is_retained_regardless_of_age_and_other_settings()
    {
        Assert.Equal(
            "2 3",
            Retained(new(0, 0, 0, 0, MinFullBackups: 2), Full(1, at: 0), Full(2, at: 1), Full(3, at: 2))
        );
        Assert.Equal("3", Retained(new(0, 0, 0, 0, MinFullBackups: 0), Full(1, at: 0), Full(2, at: 1), Full(3, at: 2)));
    }

    [Fact]
    public void Two_concurrent_histories_each_retain_the_backups_needed_to_restore_them()
    {
        Assert.Equal(
            "1 2 4 2-9 5 6",
            Retained(
                new(0, Hourly: 3, Daily: 1, Weekly: 1, MinFullBackups: 1),
                Full(1, at: 0),
                Full(2, at: 0.1) with
                {
                    History = "other",
                },
                Full(3, at: 0.2),
                Full(4, at: 0.3),
                Incremental(2, 9, at: 0.35) with
                {
                    History = "other",
                },
                Full(5, at: 1),
                Full(6, at: 2)
            )
        );
    }

    [Fact]
    public void Incremental_backups_without_a_full_backup_do_not_expire() =>
        Assert.Equal("1-2", Retained(new(1, 1, 1, 1, 1), Incremental(1, 2)));
}
