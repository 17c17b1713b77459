using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Loops;
using Xunit;
using static Store.Agent.Tests.ManifestOf;

namespace Store.Agent.Tests;

public sealed class RetentionTests
{
    static string Kept(RetentionPolicy policy, params IReadOnlyList<Manifest> backups) =>
        string.Join(
            ' ',
            backups
                .Except(Retention.Expired(backups, policy))
                .Select(backup => backup.IsFull ? $"{backup.To}" : $"{backup.From}-{backup.To}")
        );

    [Fact]
    public void The_newest_of_each_hour_day_and_week_stays()
    {
        // Every six hours for three weeks: revision 1 is Monday 00:30, revision 84 Sunday 18:30.
        var fulls = Enumerable.Range(0, 84).Select(i => Full(i + 1, at: 6 * i)).ToList();
        Assert.Equal("28 56 72 76 80 82 83 84", Kept(new(0, Hourly: 3, Daily: 4, Weekly: 3, FullMin: 1), fulls));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(0, 2)]
    public void The_last_backup_before_a_long_outage_keeps_its_own_day_and_week(int daily, int weekly) =>
        Assert.Equal(
            "2 4",
            Kept(
                new(0, Hourly: 1, daily, weekly, FullMin: 1),
                Full(1, at: 0),
                Full(2, at: 6),
                Full(3, at: 20 * 24),
                Full(4, at: 20 * 24 + 6)
            )
        );

    [Fact]
    public void Revisions_stay_from_the_oldest_hourly_one_on() =>
        Assert.Equal(
            "1 2 20-30 3",
            Kept(
                new(0, Hourly: 2, Daily: 9, Weekly: 9, FullMin: 1),
                Full(1, at: -24),
                Delta(1, 2, at: -23),
                Full(2, at: 0),
                Delta(20, 30, at: 0.5),
                Full(3, at: 1)
            )
        );

    /// <summary>Its clock was ahead: by time, the first delta that goes on from it is older.</summary>
    [Fact]
    public void Deltas_that_go_on_from_the_oldest_full_backup_stay_whatever_its_clock_said() =>
        Assert.Equal(
            "10 10-20 20-30 30",
            Kept(
                new(0, Hourly: 2, Daily: 0, Weekly: 0, FullMin: 1),
                Delta(5, 10, at: 0.8),
                Full(10, at: 1),
                Delta(10, 20, at: 0.9),
                Delta(20, 30, at: 1.1),
                Full(30, at: 2)
            )
        );

    /// <summary>A lifecycle rule has moved the oldest one to an archive. The deltas behind it are needed when it is
    /// back.</summary>
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Nothing_expires_while_a_backup_may_become_readable_again(bool mayReturn, int expired)
    {
        var content = new CatalogContent(
            [Delta(1, 2, at: 1), Full(2, at: 24)],
            [new(BackupFailure.Damaged, "archived") { MayReturn = mayReturn }]
        );
        Assert.Equal(expired, BackupCleanup.Expired(content, new(0, Hourly: 1, Daily: 0, Weekly: 0, FullMin: 1)).Count);
    }

    [Fact]
    public void One_more_backup_costs_no_moment_of_the_first_hour() =>
        Assert.Equal(
            "1 1-2 2-5 4 5",
            Kept(
                new(0, Hourly: 24, Daily: 7, Weekly: 5, FullMin: 2),
                Full(1, at: 0),
                Delta(1, 2, at: 0.1),
                Delta(2, 5, at: 0.2),
                Full(3, at: 0.2),
                Full(4, at: 0.3),
                Full(5, at: 0.4)
            )
        );

    /// <summary>Two days, with a full backup every six hours, are nine of these: seven more leave no day out.</summary>
    [Fact]
    public void Full_backups_that_are_taken_besides_shorten_nothing()
    {
        Manifest[] Of(int besides) =>
            [
                .. Enumerable.Range(0, 20).Select(i => Full(10 * (i + 1), at: 6 * i)),
                .. Enumerable.Range(0, 20).Select(i => Delta(10 * (i + 1), 10 * (i + 2), at: 6 * i + 5.9)),
                .. Enumerable.Range(0, besides).Select(i => Full(i == 0 ? 185 : 195, at: 107 + i)),
            ];
        DateTimeOffset Since(RetentionPolicy policy, int besides)
        {
            var backups = Of(besides);
            return RecoveryWindow.Of([.. backups.Except(Retention.Expired(backups, policy))])[^1].From;
        }
        RetentionPolicy days = new(EveryMomentDays: 2, Hourly: 0, Daily: 0, Weekly: 0, FullMin: 1),
            hours = new(EveryMomentDays: 0, Hourly: 9, Daily: 0, Weekly: 0, FullMin: 1);
        Assert.Equal((Time(66), Time(66)), (Since(days, besides: 0), Since(days, besides: 7)));
        Assert.Equal((Time(66), Time(102)), (Since(hours, besides: 0), Since(hours, besides: 7)));
    }

    /// <summary>Where little is written, a full backup alone has what came after the last delta: without it all deltas
    /// behind it are worth nothing.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Any_moment_of_the_days_can_be_restored_whenever_full_backups_are_taken(int seed)
    {
        var random = new Random(seed);
        var policy = new RetentionPolicy(EveryMomentDays: 2, Hourly: 0, Daily: 2, Weekly: 1, FullMin: 1);
        List<Manifest> backups = [Full(1)];
        var (revision, end) = (1L, 1L);
        // Of ten minutes.
        var uncompacted = new Queue<long>([1, 1, 1, 1, 1]);
        for (var minute = 2; minute < 6 * 24 * 60; minute += 2)
        {
            revision += random.Next(3);
            uncompacted.Enqueue(revision);
            var compacted = uncompacted.Dequeue() - 1;
            if (random.Next(90) == 0)
            {
                backups.Add(Full(revision, at: minute / 60.0, compacted));
                // Whether a delta leads over it is decided by how long it takes to store.
                end = random.Next(2) == 0 ? revision : end;
                backups = [.. backups.Except(Retention.Expired(backups, policy))];
                var since = RecoveryWindow.Of(backups)[^1].From;
                Assert.True(since <= Time(Math.Max(0, minute / 60.0 - 48)), $"after {minute} minutes since {since:u}");
            }
            else if (revision > end)
            {
                backups.Add(Delta(end, revision, at: minute / 60.0));
                end = revision;
            }
        }
        Assert.InRange(backups.Count(backup => backup.IsFull), 3, 60);
    }

    [Fact]
    public void The_minimum_stays_however_old_and_whatever_the_rest_says()
    {
        Assert.Equal("2 3", Kept(new(0, 0, 0, 0, FullMin: 2), Full(1, at: 0), Full(2, at: 1), Full(3, at: 2)));
        Assert.Equal("3", Kept(new(0, 0, 0, 0, FullMin: 0), Full(1, at: 0), Full(2, at: 1), Full(3, at: 2)));
    }

    [Fact]
    public void Two_histories_that_are_written_at_once_keep_what_each_is_restored_from()
    {
        Assert.Equal(
            "1 2 4 2-9 5 6",
            Kept(
                new(0, Hourly: 3, Daily: 1, Weekly: 1, FullMin: 1),
                Full(1, at: 0),
                Full(2, at: 0.1) with
                {
                    History = "other",
                },
                Full(3, at: 0.2),
                Full(4, at: 0.3),
                Delta(2, 9, at: 0.35) with
                {
                    History = "other",
                },
                Full(5, at: 1),
                Full(6, at: 2)
            )
        );
    }

    [Fact]
    public void Deltas_without_a_full_backup_are_left_alone() =>
        Assert.Equal("1-2", Kept(new(1, 1, 1, 1, 1), Delta(1, 2)));
}
