using System.Globalization;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Testing.Model;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Applies random retention flags to weeks of random backups. RetentionFlagTests and RetentionFieldTests show that the
/// command line and the operator's fields produce the values that are used here.
/// </summary>
[AlsoInSoak(Shard.Backups)]
public sealed class RandomRetentionTests
{
    static IReadOnlyList<int> AllSeeds => Seeds.For(fixedCount: 30, newCount: 10, soakCount: 500);

    [Fact]
    public void Each_flag_retains_its_backups_whatever_the_others_are() => Seeds.Run(AllSeeds, seed =>
        {
            var random = new Random(seed);
            var values = RetentionFlags.Choose(random).Independent;
            List<Manifest> taken = [],
                kept = [];
            foreach (var batch in Batches(random))
            {
                taken.AddRange(batch);
                kept = Retain([.. kept, .. batch], values);

                var hourly = LatestPer(taken, Hour, values.Hourly);
                Assert.Empty(hourly.Except(kept));
                Assert.Empty(LatestPer(taken, Day, values.Daily).Except(kept));
                Assert.Empty(LatestPer(taken, Week, values.Weekly).Except(kept));
                Assert.Empty(taken.Where(backup => backup.IsFull).TakeLast(values.Minimum).Except(kept));
                // Every later point can be restored from the first full backup after the last missing revision.
                var missing = taken.Except(kept).LastOrDefault(backup => !backup.IsFull)?.To ?? 0;
                var since = kept.First(backup => backup.IsFull && backup.To >= missing).Time;
                Assert.All(hourly, full => Assert.True(since <= full.Time));
                Assert.True(since == taken[0].Time || since <= taken[^1].Time.AddDays(-values.PitrDays));
            }
        });

    [Fact]
    public void The_same_flags_retain_every_backup_that_the_first_release_retains() => Seeds.Run(AllSeeds, seed =>
        {
            var random = new Random(seed);
            var flags = RetentionFlags.Choose(random);
            List<Manifest> released = [],
                kept = [];
            foreach (var batch in Batches(random))
            {
                released = RetainAsReleased([.. released, .. batch], flags.Released);
                kept = Retain([.. kept, .. batch], flags.Independent);
                Assert.Empty(released.Except(kept));
            }
        });

    /// <summary>Returns the backups between one cleanup and the next, with on-demand backups and outages.</summary>
    static IEnumerable<Manifest[]> Batches(Random random)
    {
        double[] intervals = [0.4, 3, 6, 25];
        var interval = intervals[random.Next(intervals.Length)];
        var (revision, hours) = (1, 0.0);
        yield return [TestManifests.Full(revision)];
        for (var count = 0; count < 120; count++)
        {
            hours += random.Next(10) switch
            {
                0 => 0.1,
                1 => 0.1 + 40 * random.NextDouble(),
                _ => interval,
            };
            revision++;
            yield return
            [
                TestManifests.Incremental(revision - 1, revision, at: hours - 0.01),
                TestManifests.Full(revision, at: hours),
            ];
        }
    }

    static List<Manifest> Retain(List<Manifest> backups, RetentionValues values)
    {
        var policy = new RetentionPolicy(values.PitrDays, values.Hourly, values.Daily, values.Weekly, values.Minimum);
        return [.. backups.Except(Retention.Expired(backups, policy))];
    }

    /// <summary>The rule of version 0.1.0 for one history and a correct clock.</summary>
    /// <param name="backups">The backups, oldest first.</param>
    static List<Manifest> RetainAsReleased(List<Manifest> backups, RetentionValues values)
    {
        var fulls = backups.FindAll(backup => backup.IsFull);
        var continuous = LatestPer(fulls, Hour, values.Hourly);
        if (continuous is [var earliest, ..])
            continuous.Add(fulls.First(full => Hour(full) == Hour(earliest)));
        if (values.PitrDays > 0)
            continuous.Add(fulls.FindLast(full => full.Time <= backups[^1].Time.AddDays(-values.PitrDays)) ?? fulls[0]);
        continuous.AddRange(fulls.TakeLast(values.Minimum));
        HashSet<Manifest> kept =
        [
            .. continuous,
            .. LatestPer(fulls, Day, Math.Max(values.Daily, values.PitrDays)),
            .. LatestPer(fulls, Week, values.Weekly),
        ];
        var since = continuous.Min(full => full.Time);
        return backups.FindAll(backup => backup.IsFull ? kept.Contains(backup) : backup.Time > since);
    }

    /// <summary>Returns the last full backup of each of the last periods that have one, oldest first.</summary>
    static List<Manifest> LatestPer(List<Manifest> backups, Func<Manifest, int> period, int count) =>
        [.. backups.Where(backup => backup.IsFull).GroupBy(period).TakeLast(count).Select(group => group.Last())];

    static int Hour(Manifest backup) => Day(backup) * 24 + backup.Time.Hour;

    static int Day(Manifest backup) => DateOnly.FromDateTime(backup.Time.UtcDateTime).DayNumber;

    static int Week(Manifest backup) => ISOWeek.GetWeekOfYear(backup.Time.UtcDateTime);
}
