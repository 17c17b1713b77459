using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Planning;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

/// <summary>Tests 40 days of backups, some of which have timestamps from an incorrect clock.</summary>
public sealed class ClockJumpTests
{
    const int Year = 365 * 24,
        Hours = 40 * 24,
        JumpAt = Hours - 30,
        ReturnAt = Hours - 20;

    /// <summary>
    /// The start time as an offset in hours. The simulated backups end in 2025, so a future timestamp can only come
    /// from an incorrect clock.
    /// </summary>
    static readonly double Start = -600 * 24;

    public static TheoryData<int, bool> Jumps =>
        new() { (Year * 20, false), (Year, true), (-Year, false), (-Year, true), (24, true), (-24, true) };

    [Theory]
    [MemberData(nameof(Jumps))]
    [Tier2]
    public void Retention_keeps_everything_that_it_keeps_with_a_correct_clock(int jump, bool isMeasured)
    {
        static IEnumerable<long> Restorable(List<Manifest> backups) =>
            backups
                .Select(backup => backup.To)
                .Distinct()
                .Where(revision =>
                    RecoveryPlan.Find(backups, new RecoveryTarget.Revision(revision), out _) is not null
                );
        var policy = RetentionPolicy.Default with { Hourly = 0 };
        var (expected, actual) = (SimulateBackups(0, false, policy), SimulateBackups(jump, isMeasured, policy));
        Assert.Empty(Restorable(expected).Except(Restorable(actual)));
        Assert.InRange(actual.Count, expected.Count, expected.Count + 12);
    }

    [Theory]
    [MemberData(nameof(Jumps))]
    [Tier2]
    public void A_point_in_time_resolves_to_the_correct_revision_or_lists_it_as_a_candidate(int jump, bool isMeasured)
    {
        var backups = SimulateBackups(jump, isMeasured, RetentionPolicy.Default);
        var periods = AmbiguousPeriod.FindAll(backups, DateTimeOffset.UtcNow);
        Assert.Empty(
            AmbiguousPeriod.FindAll(SimulateBackups(0, false, RetentionPolicy.Default), DateTimeOffset.UtcNow)
        );
        for (var hour = Hours - 60; hour < Hours; hour++)
        {
            var plan = RecoveryPlan.Find(backups, new RecoveryTarget.Time(Time(Start + hour + 0.5)), out var reason);
            if (plan is not null)
                Assert.Equal(hour + 1, plan.Until);
            else
            {
                Assert.Contains("is ambiguous", reason, StringComparison.Ordinal);
                // The agent's status reports the period whose timestamps are ambiguous. The operator reads that status.
                var period = Assert.Single(periods, period =>
                    period.From <= Time(Start + hour + 0.5) && Time(Start + hour + 0.5) <= period.Until
                );
                Assert.InRange(hour + 1, period.FirstRevision, period.LastRevision);
            }
            if (Math.Abs(jump) >= Year && (isMeasured || hour is < JumpAt - 1 or >= ReturnAt))
                Assert.NotNull(plan);
        }
        Assert.Equal(Hours, RecoveryPlan.Newest(backups)!.Until);
    }

    [Theory]
    [InlineData(Year)]
    [InlineData(-Year)]
    public void Full_backups_stay_on_schedule(int jump)
    {
        NextBackup Next(double at, params Manifest[] backups) =>
            NextBackup.Decide(
                backups,
                new("", 1, 1, 1, true, true, false),
                BackupSchedule.Default,
                Time(at),
                isFullInProgress: false
            );
        Assert.IsType<NextBackup.Full>(Next(7, Full(1), Full(1, at: jump)));
        // Only the member's clock is wrong.
        var skewed = Full(1, at: jump) with { Id = Full(1).Id };
        Assert.IsType<NextBackup.Nothing>(Next(1, skewed));
        Assert.IsType<NextBackup.Full>(Next(7, skewed));
    }

    /// <summary>Simulates one revision and one backup per hour. Retention runs after each full backup.</summary>
    static List<Manifest> SimulateBackups(int jump, bool isMeasured, RetentionPolicy policy)
    {
        List<Manifest> backups = [];
        for (var hour = 0; hour < Hours; hour++)
        {
            var error = hour is >= JumpAt and < ReturnAt ? jump : 0;
            var at = Start + hour + error;
            var backup = hour % 6 == 0 ? Full(hour + 1, at, compacted: hour) : Incremental(hour, hour + 1, at);
            var point = backup.Points[0] with { OffsetMs = isMeasured ? error * TimeSpan.MillisecondsPerHour : 0 };
            backups.Add(backup with { Points = [point], Sequence = hour / 6 });
            if (backup.IsFull)
                backups = [.. backups.Except(Retention.Expired(backups, policy))];
        }
        return backups;
    }
}
