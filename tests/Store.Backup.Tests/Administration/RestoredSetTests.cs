using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class RestoredSetTests
{
    const string First = "000000000000000a",
        Second = "000000000000000b",
        Third = "000000000000000c";

    static readonly Manifest[] Original = Daily(First, 0, 10);

    [Theory]
    [InlineData(12, 0)]
    [InlineData(90, 2)]
    public void A_former_set_expires_on_the_timeline_of_its_successor(int today, int expired)
    {
        Assert.Equal(expired, Expired(Daily(First, 9, 10), Daily(Second, 11, today, First)).Count);
    }

    [Fact]
    public void A_former_set_expires_long_after_the_backups_next_to_it_have() =>
        Assert.Equal(Original.Length, Expired(Original, Daily(Second, 11, 360, First)[^40..]).Count);

    [Fact]
    public void A_held_backup_stays()
    {
        var hold = BackupName.ForHold(BackupName.ForManifest(Original[^1]), "safety");
        Assert.Equal([Original[^1]], Original.Except(Expired(Original, Daily(Second, 11, 90, First), hold)));
    }

    [Fact]
    public void A_set_that_another_cluster_may_use_stays()
    {
        var own = Daily(Second, 11, 90, First);
        Assert.Empty(Expired(Daily(First, 0, 12), own));
        Assert.Empty(Expired([.. Original.Select(backup => backup with { ClusterName = "other" })], own));
        Assert.Empty(Expired([.. Original.Select(backup => backup with { FeatureLevel = 1 })], own));
        Assert.Empty(
            Expired([.. Original.Select(backup => backup with { Forks = [new("x", default, IsClone: true)] })], own)
        );
        Assert.Empty(Expired([.. Original, .. Daily(Third, 11, 20, First)], own));
        Assert.Empty(Expired(Daily(Third, 0, 10), own));
    }

    [Theory]
    [InlineData(5, First)]
    [InlineData(12, Second)]
    [InlineData(21, Third)]
    [InlineData(30, Third)]
    public void A_time_selects_its_set_across_restores(int day, string set) =>
        Assert.Equal(set, SetAt(day, [.. Original, .. Daily(Second, 11, 15, First), .. Daily(Third, 20, 22, First)]));

    [Fact]
    public void A_time_does_not_select_among_unrelated_or_concurrent_clusters()
    {
        Assert.Throws<BackupException>(() => SetAt(5, [.. Original, .. Daily(Second, 11, 15)]));
        Assert.Throws<BackupException>(() => SetAt(9, [.. Original, .. Daily(Second, 8, 15, First)]));
        Assert.Throws<BackupException>(() => SetAt(15, [.. Original, .. Daily(Third, 20, 22, First)]));
    }

    [Fact]
    public void A_time_just_after_a_set_does_not_select_it_if_its_successor_was_removed()
    {
        var target = new RecoveryTarget.Time(Original[^1].Time.AddMinutes(1));
        var direct = Daily(Third, 20, 22, First);
        Assert.Equal(First, RecoveryPlanner.Find(new([.. Original, .. direct], []), cluster: null, target).BackupSet);

        var indirect = direct.Select(backup =>
            backup with
            {
                Ancestry = backup.Ancestry! with { Incarnations = [Second, First] },
            }
        );
        Assert.Throws<BackupException>(() =>
            RecoveryPlanner.Find(new([.. Original, .. indirect], []), cluster: null, target)
        );
    }

    static string SetAt(int day, Manifest[] backups) =>
        RecoveryPlanner.Find(new(backups, []), cluster: null, new RecoveryTarget.Time(Time(24 * day))).BackupSet;

    static IReadOnlyList<Manifest> Expired(Manifest[] others, Manifest[] own, params string[] markers) =>
        new FormerSetRetention(new(own, []), own[0].Ancestry, RetentionPolicy.Default, TimeSpan.FromHours(6)).Expired(
            new(others, []) { Markers = markers }
        );

    static Manifest[] Daily(string incarnation, int firstDay, int lastDay, string? former = null) =>
        [
            .. Enumerable
                .Range(firstDay, lastDay - firstDay + 1)
                .Select(day =>
                    Full(100 * day + 1, at: 24 * day, compacted: 100 * day) with
                    {
                        FeatureLevel = Protocol.FeatureLevels.StreamedBackups,
                        Incarnation = incarnation,
                        History = incarnation,
                        Sequence = day - firstDay + 1,
                        Ancestry = former is null ? null : new([former], new(1, 100 * firstDay, Time(24 * firstDay))),
                    }
                ),
        ];
}
